package io.distributedlock.application.sharedpool;

import java.util.ArrayList;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * An application with open-in-view and a router must choose what a lock does with the
 * connection of a request.
 */
@Tag("all")
class RoutedViewTests {

	private static final String WEB = "spring.main.web-application-type=servlet";

	@Tag("gate")
	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void startupFailsWithoutAChoice(boolean lazy) {
		Throwable failure = catchThrowable(() -> new PoolApplication(WEB, "spring.profiles.active=routed",
				"spring.main.lazy-initialization=" + lazy, "logging.level.org.springframework.boot.diagnostics=off")
			.close());
		assertThat(failure).hasMessageContainingAll("spring.jpa.open-in-view=false", "release-idle-connection");
	}

	@ParameterizedTest
	@CsvSource({ "spring.jpa.open-in-view=false, other",
			"distributed-lock.transaction.release-idle-connection=true, other",
			"distributed-lock.transaction.release-idle-connection=false, main",
			"spring.jpa.properties.hibernate.connection.handling_mode=DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION, other" })
	void eachChoiceStartsAndSelectsItsDatabase(String choice, String expectedPool) {
		try (PoolApplication application = new PoolApplication(WEB, "spring.profiles.active=routed", choice)) {
			HikariDataSource other = application.context.getBean("other", HikariDataSource.class);
			List<String> pools = new ArrayList<>();
			Runnable request = () -> {
				application.entities.createNativeQuery("SELECT 1").getResultList();
				PoolApplication.ROUTING_KEY.set("other");
				application.service.lockedWithJpa("routed",
						() -> pools.add((other.isRunning() && other.getHikariPoolMXBean().getActiveConnections() == 1)
								? "other" : "main"));
			};
			try {
				if (choice.contains("open-in-view")) {
					request.run();
				}
				else {
					application.openInView(request);
				}
			}
			finally {
				PoolApplication.ROUTING_KEY.remove();
			}
			assertThat(pools).containsExactly(expectedPool);
		}
	}

}
