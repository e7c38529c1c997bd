package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Sessions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * When {@link IdleConnections} leaves the second connection alone.
 */
class SecondIdleConnectionTests {

	@Test
	@Tag("timing")
	void oneThatWasSlowOnceIsUsedAgainBeforeAFirewallForgetsIt() {
		List<String> asked = new CopyOnWriteArrayList<>();
		try (HikariDataSource pool = new HikariDataSource() {

			@Override
			public Connection getConnection() throws SQLException {
				asked.add(Thread.currentThread().getName().endsWith("-2") ? "second" : "first");
				if (asked.size() == 2) {
					LockSupport.parkNanos(Duration.ofMillis(150).toNanos());
				}
				return super.getConnection();
			}

		};
				IdleConnections idle = new IdleConnections(new Sessions(pool, Dialect.H2, "test"),
						Duration.ofMillis(200), "test")) {
			pool.setJdbcUrl("jdbc:h2:mem:second-idle");
			idle.start();
			await().atMost(Duration.ofMinutes(1)).until(() -> Collections.frequency(asked, "second") > 1);
			assertThat(asked.stream().limit(12).filter("second"::equals)).hasSizeGreaterThan(1);
		}
	}

}
