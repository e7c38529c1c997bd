package io.distributedlock.store.jdbc.database;

import java.io.IOException;
import java.sql.BatchUpdateException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.Proxies;
import io.distributedlock.store.jdbc.database.Session.Phase;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What the errors of six databases mean.
 */
class JdbcErrorsTests {

	@ParameterizedTest
	@CsvSource({ "40001, 0, CONFLICT", "40P01, 0, CONFLICT", "23505, 0, CONFLICT", "55P03, 0, BUSY", "57014, 0, BUSY",
			"42P01, 0, NO_TABLE", "42501, 0, DENIED", "25006, 0, READ_ONLY", "57P01, 0, CONNECTION",
			"57P03, 0, CONNECTION", "53300, 0, CONNECTION", "08006, 0, CONNECTION", "26000, 0, UNPREPARED",
			"42P05, 0, UNPREPARED", "40000, 0, CONFLICT", "28P01, 0, DENIED", "22001, 0, OTHER" })
	void ofPostgreSql(String state, int code, JdbcErrors meaning) {
		assertThat(of(state, code)).isEqualTo(meaning);
	}

	@ParameterizedTest
	@CsvSource({ "40001, 1213, CONFLICT", "23000, 1062, CONFLICT", "HY000, 1205, BUSY", "41000, 1205, BUSY",
			"70100, 1969, BUSY", "42S02, 1146, NO_TABLE", "42000, 1142, DENIED", "28000, 1045, DENIED",
			"HY000, 1290, READ_ONLY", "HY000, 1836, READ_ONLY", "HY000, 1665, BINARY_LOG", "08S01, 0, CONNECTION",
			"08S01, 1213, CONNECTION", "70100, 0, BUSY", "HY000, 1317, BUSY", "HY000, 1969, BUSY", "HY000, 3024, BUSY",
			"HY000, 1062, CONFLICT", "HY000, 1213, CONFLICT", "42000, 1044, DENIED", "HY000, 1792, READ_ONLY",
			"HY000, 1874, READ_ONLY", "HY000, 1598, BINARY_LOG", "HY000, 1467, CONFLICT", "72000, 1467, OTHER" })
	void ofMySqlAndMariaDb(String state, int code, JdbcErrors meaning) {
		assertThat(of(state, code)).isEqualTo(meaning);
	}

	@ParameterizedTest
	@CsvSource({ "40001, 40001, CONFLICT", "23505, 23505, CONFLICT", "HYT00, 50200, BUSY", "42S02, 42102, NO_TABLE",
			"42S04, 42104, NO_TABLE", "90131, 90131, CONFLICT", "42S03, 42103, NO_TABLE", "90097, 90097, READ_ONLY",
			"HYT00, 0, BUSY", "HY000, 50200, BUSY", "HY000, 57014, BUSY" })
	void ofH2(String state, int code, JdbcErrors meaning) {
		assertThat(of(state, code)).isEqualTo(meaning);
	}

	@ParameterizedTest
	@CsvSource({ "61000, 60, CONFLICT", "72000, 8177, CONFLICT", "61000, 54, BUSY", "99999, 30006, BUSY",
			"42000, 942, NO_TABLE", "42000, 1031, DENIED", "99999, 41900, DENIED", "23000, 1, CONFLICT",
			"72000, 16000, READ_ONLY", "72000, 1456, READ_ONLY", "72000, 1017, DENIED", "42000, 927, OTHER",
			"42000, 976, OTHER" })
	void ofOracle(String state, int code, JdbcErrors meaning) {
		assertThat(of(state, code)).isEqualTo(meaning);
	}

	/** The driver has the code of the first error only. */
	@Test
	void aStandbyOfOracleThatSaysSoInTheSecondPlaceIsAnOutage() {
		SQLException standby = new SQLException("""
				ORA-00604: error occurred at recursive SQL level 1
				ORA-16000: database or pluggable database open for read-only access
				""", "60000", 604);
		assertThat(JdbcErrors.of(standby, Phase.WORKING)).isEqualTo(JdbcErrors.READ_ONLY);
		assertThat(JdbcErrors.READ_ONLY.exception(standby, Phase.WORKING, "db", Dialect.ORACLE).isRetryable()).isTrue();
	}

	@ParameterizedTest
	@CsvSource({ "40001, 1205, CONFLICT", "23000, 2627, CONFLICT", "23000, 2601, CONFLICT", "S00051, 1222, BUSY",
			"S0002, 208, NO_TABLE", "S0005, 229, DENIED", "S0001, 18456, DENIED", "S0002, 3906, READ_ONLY",
			"S0001, 2601, CONFLICT", "S0001, 2627, CONFLICT" })
	void ofSqlServer(String state, int code, JdbcErrors meaning) {
		assertThat(of(state, code)).isEqualTo(meaning);
	}

	@ParameterizedTest
	@CsvSource({ "927", "942", "952", "976", "983", "1204", "8645", "8651", "10928", "10929", "10936", "40143", "40197",
			"40501", "40540", "40613", "49918", "49919", "49920" })
	void transientErrorOfSqlServerIsRetryableAndLeavesACommitUnknown(int code) {
		SQLException error = new SQLException("try again", "S0001", code);
		assertThat(JdbcErrors.of(error, Phase.COMMITTING).exception(error, Phase.COMMITTING, "db", Dialect.SQLSERVER))
			.matches((ex) -> ex.isRetryable() && ex.mayHaveExecuted());
	}

	@Test
	void exceptionTypeAppliesOnlyWithoutAKnownCode() {
		assertThat(JdbcErrors.of(new SQLTimeoutException(), Phase.WORKING)).isEqualTo(JdbcErrors.BUSY);
		assertThat(JdbcErrors.of(new SQLRecoverableException(), Phase.WORKING)).isEqualTo(JdbcErrors.CONNECTION);
		assertThat(JdbcErrors.of(new SQLRecoverableException("", null, 942), Phase.WORKING))
			.isEqualTo(JdbcErrors.NO_TABLE);
	}

	@Test
	void theCauseInABatchCounts() {
		SQLException batch = new BatchUpdateException("batch", "HY000", 0, new int[0]);
		batch.setNextException(new SQLException("deadlock", "40P01"));
		assertThat(JdbcErrors.of(batch, Phase.WORKING)).isEqualTo(JdbcErrors.CONFLICT);
	}

	@Test
	void messageOfABatchOmitsItsKeys() {
		SQLException batch = new BatchUpdateException("Batch entry 0 UPDATE 'account:secret' was aborted", "57014", 0,
				new int[0]);
		batch.setNextException(new SQLException("statement timeout", "57014"));
		assertThat(JdbcErrors.of(batch, Phase.WORKING).exception(batch, Phase.WORKING, "db", Dialect.H2))
			.hasMessageContaining("statement timeout")
			.hasMessageNotContaining("secret");
	}

	@Test
	void nothingCanHaveHappenedBeforeTheCommitWasSentAndAnythingAfterwards() {
		SQLException lost = new SQLException("lost", "08006", new IOException("reset"));
		for (Phase phase : Phase.values()) {
			assertThat(JdbcErrors.of(lost, phase).exception(lost, phase, "db", Dialect.H2).mayHaveExecuted())
				.as("in %s", phase)
				.isEqualTo(phase == Phase.COMMITTING || phase == Phase.DONE);
		}
	}

	@Test
	void anAnswerInsteadOfACommitSaysThatNothingHappened() {
		SQLException deadlock = new SQLException("deadlock", "40P01");
		assertThat(JdbcErrors.of(deadlock, Phase.COMMITTING)
			.exception(deadlock, Phase.COMMITTING, "db", Dialect.H2)
			.mayHaveExecuted()).isFalse();
	}

	@Test
	void aServerThatIsShutDownWhileItCommitsLeavesTheOutcomeOpen() {
		SQLException shutdown = new SQLException("terminating connection due to administrator command", "57P01");
		assertThat(JdbcErrors.of(shutdown, Phase.COMMITTING)
			.exception(shutdown, Phase.COMMITTING, "db", Dialect.POSTGRESQL))
			.matches((ex) -> ex.mayHaveExecuted() && ex.isRetryable());
	}

	@Test
	void anEmptyPoolIsAnOutageThatPasses() {
		SQLException empty = new SQLTransientConnectionException("request timed out after 30000ms");
		assertThat(JdbcErrors.of(empty, Phase.OPENING)).isEqualTo(JdbcErrors.NO_CONNECTION);
		assertThat(JdbcErrors.of(empty, Phase.OPENING).exception(empty, Phase.OPENING, "db", Dialect.H2).isRetryable())
			.isTrue();
	}

	@Test
	void missingTableNamesNoParticularScriptWhileTheDatabaseIsUnknown() {
		DataSource source = Proxies.of(DataSource.class, (method, arguments) -> {
			throw new SQLException("the pool's initial statement failed", "42P01");
		});
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> JdbcLockStore.builder(source).build())
			.withMessageContaining("schema-<database>.sql");
	}

	@Test
	void missingUpdateCountsNameTheSettingOfSqlServer() {
		try (HikariDataSource pool = Databases.pool("jdbc:h2:mem:nocount", 2)) {
			Databases.initialize(pool);
			DataSource source = Proxies.connections(pool, (connection, method, arguments) -> {
				Object result = method.invoke(connection, arguments);
				return !(result instanceof PreparedStatement) ? result : Proxies.of(PreparedStatement.class, (called,
						values) -> called.getName().equals("executeUpdate") ? -1 : called.invoke(result, values));
			});
			try (JdbcLockStore store = JdbcLockStore.builder(source).build()) {
				assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
					.withMessageContaining("SET NOCOUNT OFF")
					.matches((ex) -> !ex.isRetryable());
			}
		}
	}

	private static JdbcErrors of(String state, int code) {
		return JdbcErrors.of(new SQLException("said the driver", state, code), Phase.WORKING);
	}

}
