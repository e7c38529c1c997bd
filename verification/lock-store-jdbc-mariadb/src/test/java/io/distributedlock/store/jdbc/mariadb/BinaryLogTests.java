package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A server that writes a log for replicas.
 */
@Tag("all")
class BinaryLogTests {

	private static final MariaDbServer server = MariaDbServer.start("--log-bin", "--server-id=1");

	/** A replica would evaluate the clock and the read-only condition differently. */
	@Test
	void mixedFormatReplicatesTheFastPathAsRows() throws SQLException {
		server.execute("SET GLOBAL binlog_format = 'MIXED'");
		try (HikariDataSource pool = server.pool("mariadb");
				Commands commands = new Commands(JdbcLockStore.builder(pool).build(), Duration.ofSeconds(10));
				Connection connection = pool.getConnection();
				Statement statement = connection.createStatement()) {
			LockKey key = LockKey.of("stock", 1);
			for (int i = 0; i < 2; i++) {
				AttemptId attempt = AttemptId.random();
				commands.acquire(key, attempt);
				commands.renew(key, attempt);
				commands.release(key, attempt);
			}
			List<String> types = new ArrayList<>();
			ResultSet events = statement.executeQuery("SHOW BINLOG EVENTS");
			while (events.next()) {
				if (events.getString("Info").contains("SYSDATE")) {
					types.add(events.getString("Event_type"));
				}
			}
			assertThat(types).hasSize(5).containsOnly("Annotate_rows");
		}
	}

	@Test
	void ofStatementsIsRefusedWithTheSettingThatLocksNeed() {
		server.execute("SET GLOBAL binlog_format = 'STATEMENT'");
		try (HikariDataSource pool = server.pool("mariadb");
				JdbcLockStore store = JdbcLockStore.builder(pool).build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("SET GLOBAL binlog_format = 'ROW'")
				.matches((ex) -> !ex.isRetryable() && !ex.mayHaveExecuted());
		}
		server.execute("SET GLOBAL binlog_format = 'ROW'");
		try (HikariDataSource pool = server.pool("mariadb");
				JdbcLockStore store = JdbcLockStore.builder(pool).build()) {
			assertThat(store.check()).isEmpty();
		}
	}

}
