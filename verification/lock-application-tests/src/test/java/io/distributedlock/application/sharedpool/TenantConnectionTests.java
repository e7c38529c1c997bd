package io.distributedlock.application.sharedpool;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.LockRequest;
import org.hibernate.Session;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A request keeps its open-in-view connection, and with it any state that it has set.
 */
@Tag("all")
class TenantConnectionTests {

	@Test
	@Tag("gate")
	void requestKeepsItsConnectionByDefault() {
		assertThat(keepsConnection()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lazy", "logged", "routed" })
	void requestKeepsItsConnectionBehindAWrapper(String profile) {
		assertThat(keepsConnection("spring.profiles.active=" + profile)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "default", "routed" })
	void applicationCanChooseToReturnTheConnection(String profile) {
		assertThat(keepsConnection("distributed-lock.transaction.release-idle-connection=true",
				"spring.profiles.active=" + profile))
			.isFalse();
	}

	// The pool wraps its connection in a new object for each borrower.
	private static boolean keepsConnection(String... properties) {
		List<Connection> used = new ArrayList<>();
		try (PoolApplication application = new PoolApplication(properties)) {
			Runnable use = () -> application.entities.unwrap(Session.class).doWork((connection) -> {
				connection.createStatement().close();
				used.add(connection);
			});
			application.openInView(() -> {
				use.run();
				application.service.lockedWithJpa("tenant", use);
				application.locks.acquire(LockRequest.of("invoice")).close();
				use.run();
			});
		}
		assertThat(used).hasSize(3);
		return used.stream().allMatch((connection) -> connection == used.get(0));
	}

}
