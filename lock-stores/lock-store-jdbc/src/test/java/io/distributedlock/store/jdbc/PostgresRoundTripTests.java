package io.distributedlock.store.jdbc;

import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the round trips of the fast path on the wire (rule D4).
 */
@Tag("gate")
class PostgresRoundTripTests {

	@Test
	void uncontendedCommandTakesOneRoundTrip() {
		try (PostgresServer server = PostgresServer.start(); TcpProxy proxy = new TcpProxy(server.port())) {
			Databases.initialize(server.dataSource());
			for (boolean autoCommit : List.of(true, false)) {
				try (HikariDataSource pool = new HikariDataSource()) {
					pool.setJdbcUrl(server.url().replace(":" + server.port(), ":" + proxy.port()));
					pool.setMaximumPoolSize(1);
					pool.setAutoCommit(autoCommit);
					try (JdbcLockStore store = JdbcLockStore.builder(pool).build()) {
						assertThat(List.of(RoundTrips.count(proxy, store, 1, false),
								RoundTrips.count(proxy, store, 1, true), RoundTrips.count(proxy, store, 5, false)))
							.containsOnly(new RoundTrips(1, 1, 1));
					}
				}
			}
		}
	}

}
