package io.distributedlock.store.jdbc.mariadb;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A server that writes a log for replicas.
 */
@Tag("gate")
class BinaryLogTests {

	@Test
	void ofStatementsIsRefusedWithTheSettingThatLocksNeed() {
		MariaDbServer server = MariaDbServer.start("--log-bin", "--server-id=1");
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
