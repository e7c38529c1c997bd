package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Changed tables either work or are reported at startup, and the reported statements
 * repair them (rule D39). In a change, {@code $} is the name of the lock table.
 */
@Tag("all")
class AdaptedTablesTests {

	private static final String SURROGATE_KEY = "ALTER TABLE $ DROP PRIMARY KEY, ADD id BIGINT AUTO_INCREMENT PRIMARY KEY";

	private static final Pattern REPAIR = Pattern.compile("ALTER TABLE [^;]+");

	private static PostgresServer postgres;

	@AfterAll
	static void stopPostgres() {
		if (postgres != null) {
			postgres.close();
		}
	}

	@Test
	@Tag("gate")
	void lockKeyWithoutAUniqueIndexFailsTheStartup() throws SQLException {
		onMySqlAndMariaDb("fails", "two holders", SURROGATE_KEY);
	}

	@Test
	@Tag("gate")
	void lockKeyThatTheDatabaseCanTruncateFailsTheStartup() throws SQLException {
		try (HikariDataSource pool = MariaDbServer.shared().pool("mariadb", "&sessionVariables=sql_mode=''")) {
			assertOutcome(pool, "fails", "truncate", "ALTER TABLE $ MODIFY lock_key VARCHAR(191) COLLATE ascii_bin");
		}
	}

	@ParameterizedTest
	@CsvFileSource(resources = "/adapted-tables-mysql.csv", delimiter = '|')
	void onMySqlAndMariaDb(String outcome, String text, String change) throws SQLException {
		for (String driver : List.of("mariadb", "mysql")) {
			try (HikariDataSource pool = MariaDbServer.shared().pool(driver)) {
				assertOutcome(pool, outcome, text, change);
			}
		}
	}

	@ParameterizedTest
	@CsvFileSource(resources = "/adapted-tables-postgresql.csv", delimiter = '|')
	void onPostgres(String outcome, String text, String change) throws SQLException {
		if (postgres == null) {
			postgres = PostgresServer.start();
		}
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(postgres.url() + "&currentSchema=%22Shop%22");
			pool.setMaximumPoolSize(3);
			run(pool, "DROP SCHEMA IF EXISTS \"Shop\" CASCADE; CREATE SCHEMA \"Shop\"");
			run(pool, String.join(";", JdbcLockStore.schemaStatements(pool, "distributed_lock")));
			assertOutcome(pool, outcome, text, change);
		}
	}

	@Test
	void invalidIndexOnPostgresMakesLocksFail() {
		// A failed CREATE UNIQUE INDEX CONCURRENTLY leaves such an index.
		String change = "ALTER TABLE $ DROP CONSTRAINT $_pkey; CREATE UNIQUE INDEX i ON $ (lock_key);"
				+ " UPDATE pg_index SET indisvalid = false, indisready = false WHERE indexrelid = 'i'::regclass";
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> onPostgres("works", "[]", change))
			.withMessageContaining("no unique or exclusion constraint");
	}

	@ParameterizedTest
	@ValueSource(strings = { "mysql&databaseTerm=SCHEMA", "mysql&useInformationSchema=false",
			"mariadb&useCatalogTerm=SCHEMA" })
	void metadataOptionsDoNotHideAMissingIndex(String setup) throws SQLException {
		try (HikariDataSource pool = MariaDbServer.shared().pool(setup.split("&")[0], "&" + setup.split("&")[1])) {
			assertOutcome(pool, "fails", "two holders", SURROGATE_KEY);
		}
	}

	@Test
	void narrowColumnIsReportedIfTheServerTruncatesSilently() throws SQLException {
		try (HikariDataSource pool = MariaDbServer.shared()
			.pool("mysql", "&jdbcCompliantTruncation=false&sessionVariables=sql_mode=''")) {
			assertOutcome(pool, "fails", "16 digits", "ALTER TABLE $ MODIFY expires_at INT");
		}
	}

	@Test
	void invisibleKeyOfMySqlIsReportedAndVersioningOfMariaDbWorks() throws SQLException {
		if (Integer.getInteger("lock.test.mysql.port") == null) {
			onMySqlAndMariaDb("works", "[]", "ALTER TABLE $ ADD SYSTEM VERSIONING");
			return;
		}
		try (HikariDataSource pool = MariaDbServer.shared()
			.pool("mysql", "&sessionVariables=sql_generate_invisible_primary_key=1")) {
			assertOutcome(pool, "fails", "my_row_id", "RENAME TABLE $ TO former; CREATE TABLE $ SELECT * FROM former");
		}
	}

	@Test
	void keysThatCollideInAPrefixIndexFailInsteadOfHavingTwoHolders() throws SQLException {
		try (HikariDataSource pool = MariaDbServer.shared().pool("mysql");
				Commands commands = new Commands(store(pool))) {
			assertOutcome(pool, "works", "[]", "ALTER TABLE $ DROP PRIMARY KEY, ADD PRIMARY KEY (lock_key(100))");
			LockKey earlier = LockKey.of("long", "x".repeat(100), 1);
			LockKey key = LockKey.of("long", "x".repeat(100), 2);
			AttemptId holder = AttemptId.random();
			commands.acquire(earlier, holder);
			commands.release(earlier, holder);
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> {
				commands.acquire(key, AttemptId.random());
				commands.acquire(key, AttemptId.random());
			});
		}
	}

	private static void assertOutcome(DataSource pool, String outcome, String text, String change) throws SQLException {
		run(pool, change.replace("$", "distributed_lock"));
		String result = start(pool);
		assertThat(result).startsWith(outcome).contains(text);
		List<String> repairs = REPAIR.matcher(result).results().map(MatchResult::group).toList();
		if (!repairs.isEmpty()) {
			run(pool, String.join(";", repairs));
			result = start(pool);
			assertThat(result).as("After the repair").startsWith("works");
		}
		if (!result.startsWith("fails")) {
			assertExclusion(pool);
		}
	}

	private static String start(DataSource pool) {
		try (JdbcLockStore store = store(pool)) {
			List<String> advice = new ArrayList<>(store.check());
			advice.removeIf((text) -> text.contains("fsync"));
			return (advice.isEmpty() ? "works " : "warns ") + advice;
		}
		catch (StoreException ex) {
			assertThat(ex.isRetryable()).as(ex.getMessage()).isFalse();
			return "fails " + ex.getMessage();
		}
	}

	private static void assertExclusion(DataSource pool) {
		try (Commands first = new Commands(store(pool)); Commands second = new Commands(store(pool))) {
			// The fast path starts after a store's first command.
			for (int id : List.of(1, 2, 2)) {
				LockKey key = LockKey.of("stock", id);
				AttemptId holder = AttemptId.random();
				AttemptId waiter = AttemptId.random();
				assertThat(first.acquire(key, holder)).isInstanceOf(Granted.class);
				assertThat(second.enqueue(key, waiter)).isInstanceOf(Refused.class);
				assertThat(first.renew(key, holder)).isEqualTo(RenewReply.RENEWED);
				assertThat(first.release(key, holder)).isInstanceOf(ReleaseReply.Released.class);
				assertThat(second.enqueue(key, waiter)).isInstanceOf(Granted.class);
				assertThat(second.release(key, waiter)).isInstanceOf(ReleaseReply.Released.class);
			}
			assertThat(List.of(permit(first), permit(second), permit(first))).hasExactlyElementsOfTypes(Granted.class,
					Granted.class, Refused.class);
		}
	}

	private static AcquireReply permit(Commands commands) {
		return Commands.get(commands.store.acquireShared(new SharedAcquireCommand(LockKey.of("permits"),
				AttemptId.random(), new Share.Permits(2), Commands.TTL, false, Commands.TIMEOUT)));
	}

	private static JdbcLockStore store(DataSource pool) {
		return JdbcLockStore.builder(pool).commandTimeout(Commands.TIMEOUT).listen(false).build();
	}

	private static void run(DataSource pool, String statements) throws SQLException {
		try (Connection connection = pool.getConnection()) {
			for (String sql : statements.split(";")) {
				Pool.run(connection, sql);
			}
		}
	}

}
