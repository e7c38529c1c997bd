package io.distributedlock.store.jdbc;

import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.CallRoundTrips;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the round trips of each kind of call on the wire.
 */
@Tag("all")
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

	@Test
	void otherCallsTakeTheDocumentedRoundTrips() {
		try (PostgresServer server = PostgresServer.start();
				TcpProxy proxy = new TcpProxy(server.port());
				HikariDataSource direct = Databases.pool(server.url(), 6);
				HikariDataSource proxied = Databases.pool(server.url().replace(":" + server.port(), ":" + proxy.port()),
						1)) {
			Databases.initialize(direct);
			DataSource source = CallRoundTrips.commandsOnly(proxied, direct);
			try (CallRoundTrips<JdbcLockStore> calls = new CallRoundTrips<>(proxy, store(source), store(source))) {
				assertThat(calls.medians())
					.containsAllEntriesOf(Map.of("rejected", 1, "duplicate", 1, "keepFor", 2, "read lock", 4, "permit",
							4, "first waiter", 2, "re-check", 2, "yield", 2, "handoff", 3, "handoff with successor", 3))
					.containsEntry("leave", 2);
			}
		}
	}

	private static JdbcLockStore store(DataSource source) {
		return StoreFixture.builder(source).queueEntryTtl(StoreFixture.TTL).reservation(StoreFixture.TTL).build();
	}

}
