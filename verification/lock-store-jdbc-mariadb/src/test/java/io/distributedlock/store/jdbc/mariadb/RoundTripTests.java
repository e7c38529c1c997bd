package io.distributedlock.store.jdbc.mariadb;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.testsupport.CallRoundTrips;
import io.distributedlock.testsupport.LongQueue;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the round trips of each kind of call on the wire.
 */
@Tag("all")
class RoundTripTests {

	@ParameterizedTest
	@CsvSource({ "mariadb, '', true, 1", "mysql, '', true, 1", "mariadb, &useAffectedRows=true, true, 1",
			"mysql, &useAffectedRows=true, true, 1", "mariadb, &useServerPrepStmts=true, true, 1",
			"mysql, &useServerPrepStmts=true&cachePrepStmts=true&prepStmtCacheSqlLimit=16384, true, 1",
			"mysql, &rewriteBatchedStatements=true, true, 1", "mariadb, '', false, 3", "mysql, '', false, 4" })
	void uncontendedCommandTakesOneStatement(String driver, String options, boolean autoCommit, int expected) {
		MariaDbServer server = MariaDbServer.shared();
		try (HikariDataSource tables = server.pool(driver, options);
				TcpProxy proxy = new TcpProxy(server.port());
				HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(tables.getJdbcUrl().replace(":" + server.port(), ":" + proxy.port()));
			pool.setMaximumPoolSize(1);
			pool.setAutoCommit(autoCommit);
			try (JdbcLockStore store = JdbcLockStore.builder(pool).build()) {
				for (boolean reuseKeys : List.of(false, true)) {
					assertThat(RoundTrips.count(proxy, store, 1, reuseKeys))
						.isEqualTo(new RoundTrips(expected, expected, expected));
					// A batch of acquisitions first checks for locked rows.
					assertThat(RoundTrips.count(proxy, store, 5, reuseKeys))
						.isEqualTo(new RoundTrips(expected + 1, expected, expected));
				}
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void otherCallsTakeTheDocumentedRoundTrips(String driver) {
		MariaDbServer server = MariaDbServer.shared();
		try (HikariDataSource direct = server.pool(driver);
				TcpProxy proxy = new TcpProxy(server.port());
				HikariDataSource proxied = new HikariDataSource()) {
			proxied.setJdbcUrl(direct.getJdbcUrl().replace(":" + server.port(), ":" + proxy.port()));
			proxied.setMaximumPoolSize(1);
			DataSource source = CallRoundTrips.commandsOnly(proxied, direct);
			try (CallRoundTrips<JdbcLockStore> calls = new CallRoundTrips<>(proxy, store(source), store(source))) {
				assertThat(calls.medians())
					.containsAllEntriesOf(Map.of("rejected", 2, "duplicate", 2, "keepFor", 2, "read lock", 13, "permit",
							13, "first waiter", 3, "re-check", 2, "yield", 1, "handoff", 5, "handoff with successor",
							3))
					.containsEntry("leave", 2);
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "mysql, 60, 0", "mysql, 600, 0", "mariadb, 600, 0", "mysql, 60, 1" })
	void entriesOfALongQueueShareTheirStatements(String driver, int count, int safeUpdates) {
		MariaDbServer server = MariaDbServer.shared();
		try (HikariDataSource direct = server.pool(driver, "&sessionVariables=sql_safe_updates=" + safeUpdates);
				TcpProxy proxy = new TcpProxy(server.port());
				HikariDataSource proxied = new HikariDataSource()) {
			proxied.setJdbcUrl(direct.getJdbcUrl().replace(":" + server.port(), ":" + proxy.port()));
			proxied.setMaximumPoolSize(1);
			try (LongQueue<JdbcLockStore> queue = new LongQueue<>(store(CallRoundTrips.commandsOnly(proxied, direct)),
					count)) {
				queue.refresh();
				proxy.delayRequests(() -> Duration.ofMillis(2));
				int before = proxy.roundTrips();
				queue.refresh();
				queue.abandonAllButLast();
				assertThat(proxy.roundTrips() - before).isLessThan(90 + count / 4 + safeUpdates * count);
			}
		}
	}

	private static JdbcLockStore store(DataSource source) {
		return JdbcLockStore.builder(source).queueEntryTtl(Commands.TTL).reservation(Commands.TTL).build();
	}

}
