package io.distributedlock.application.sharedpool;

import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockInspector;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.transaction.CannotCreateTransactionException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * If other work has filled the pool, a lock adds no wait for a connection.
 */
@Tag("all")
class FullPoolTests {

	private static PoolApplication application;

	private final AtomicInteger attempts = new AtomicInteger();

	private final AtomicInteger calls = new AtomicInteger();

	@BeforeAll
	static void start() {
		application = new PoolApplication("distributed-lock.store=redis", "distributed-lock.jdbc.enabled=false",
				"spring.datasource.hikari.maximum-pool-size=2", "spring.datasource.hikari.connection-timeout=3000");
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@AfterEach
	void emptyPool() {
		application.vacate();
	}

	@Test
	void callWithoutADatabaseRequestsNoConnectionAfterAReaderHasFinished() {
		application.openInView(() -> {
			application.entities.find(Article.class, 1L);
			application.service.locked("a", this.calls::incrementAndGet);
		});
		withFullPool(() -> application.service.locked("a", this.calls::incrementAndGet));
		assertThat(this.calls).hasValue(2);
		assertThat(this.attempts).hasValue(0);
	}

	@Test
	void transactionalCallFailsAfterOneAttemptAndReleasesItsLock() {
		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> withFullPool(() -> application.service.lockedWithJpa("a", this.calls::incrementAndGet)));
		assertThat(this.attempts).hasValue(1);
		assertThat(application.context.getBean(LockInspector.class).held()).isEmpty();
	}

	@SuppressWarnings("serial")
	private void withFullPool(Runnable request) {
		application.occupy("dataSource", 2);
		application.openInView(() -> {
			application.entities.unwrap(Session.class).addEventListeners(new SessionEventListener() {
				@Override
				public void jdbcConnectionAcquisitionStart() {
					FullPoolTests.this.attempts.incrementAndGet();
				}
			});
			request.run();
		});
	}

}
