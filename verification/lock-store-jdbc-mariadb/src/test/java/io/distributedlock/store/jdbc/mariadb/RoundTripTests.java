package io.distributedlock.store.jdbc.mariadb;

import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the round trips of the fast path on the wire (rule D31).
 */
@Tag("gate")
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

}
