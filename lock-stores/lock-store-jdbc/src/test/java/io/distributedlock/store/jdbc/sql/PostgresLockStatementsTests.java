package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.jdbc.sql.LockStatements.Done;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The statements for one lock and for several locks follow the same rules (D4). The store
 * contract cannot detect a statement that changes nothing, because the full transaction
 * then executes the command.
 */
@Tag("gate")
@ParameterizedClass
@ValueSource(booleans = { false, true })
class PostgresLockStatementsTests {

	private static final long TTL = TimeUnit.HOURS.toMicros(1);

	private static final int TOKENS = 5;

	private static PostgresServer server;

	private static HikariDataSource pool;

	private final ServerClock clock = new ServerClock();

	private final Sessions sessions = new Sessions(pool, Dialect.POSTGRESQL, "test");

	private final PostgresLockStatements statements = new PostgresLockStatements(new TableNames(TableNames.DEFAULT),
			this.clock, "jvm");

	@Parameter
	private boolean rejectable;

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
		Databases.execute(server.dataSource(), "ALTER ROLE postgres SET synchronous_commit = off");
		pool = Databases.pool(server.url(), 2);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		pool.close();
		server.close();
	}

	@BeforeEach
	void reset() {
		Databases.execute(pool, "DELETE FROM distributed_lock");
		this.clock.reset(now(), System.nanoTime());
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void eachCommandWritesItsColumns(int locks) throws SQLException {
		long before = now();
		List<Done> acquired = run(Kind.ACQUIRE, locks, "a");
		assertThat(acquired).hasSize(locks).allMatch((done) -> done.firstToken() >= before);
		assertThat(tokens("first_token")).containsExactlyInAnyOrderElementsOf(acquired);
		assertThat(rows("lock_state, attempt, instance, last_token - first_token, expires_at - first_token, waited"))
			.containsOnly("H a jvm 4 " + TTL + " 0");
		for (Kind kind : List.of(Kind.RENEW, Kind.EXTEND)) {
			update("expires_at = " + (before + TTL / 2));
			assertThat(run(kind, locks, "a")).hasSize(locks);
			assertThat(rows("expires_at BETWEEN " + (before + TTL) + " AND " + (now() + TTL))).containsOnly("t");
		}
		assertThat(run(Kind.EXTEND, locks, "a")).containsExactlyInAnyOrderElementsOf(tokens("last_token - 4"));
		List<Done> last = tokens("last_token");
		assertThat(run(Kind.RELEASE, locks, "a")).hasSize(locks);
		assertThat(rows("lock_state, attempt, instance, first_token, expires_at <= " + now())).containsOnly("F 0 t");
		assertThat(tokens("last_token")).isEqualTo(last);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void tokensIncreaseWhenTheClockIsBehindThem(int locks) throws SQLException {
		long ahead = now() + TTL;
		run(Kind.ACQUIRE, locks, "a");
		update("expires_at = 1, last_token = " + ahead);
		assertThat(run(Kind.ACQUIRE, locks, "b")).extracting(Done::firstToken).containsOnly(ahead + 1);
		assertThat(run(Kind.EXTEND, locks, "b")).extracting(Done::firstToken).containsOnly(ahead + 1 + TOKENS);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void onlyTheCurrentHolderChangesALock(int locks) throws SQLException {
		run(Kind.ACQUIRE, locks, "a");
		assertNoEffect(locks, "b", Kind.values());
		assertThat(run(Kind.ACQUIRE, locks, "a")).isEmpty();
		update("lock_state = 'R'");
		assertNoEffect(locks, "b", Kind.ACQUIRE);
		assertNoEffect(locks, "a", Kind.RELEASE, Kind.KEEP, Kind.RENEW, Kind.EXTEND);
		update("lock_state = 'H', expires_at = 1");
		assertNoEffect(locks, "a", Kind.RELEASE, Kind.KEEP, Kind.RENEW, Kind.EXTEND);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void aLockWithWaitersIsOnlyRenewed(int locks) throws SQLException {
		run(Kind.ACQUIRE, locks, "a");
		update("waited = 1");
		assertNoEffect(locks, "a", Kind.RELEASE, Kind.KEEP, Kind.EXTEND);
		assertThat(run(Kind.RENEW, locks, "a")).hasSize(locks);
		update("expires_at = 1");
		assertNoEffect(locks, "b", Kind.ACQUIRE);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void claimLeavesTheQueueAnnouncedAndAKeptKeyRejectsOthers(int locks) throws SQLException {
		run(Kind.ACQUIRE, locks, "a");
		update("lock_state = 'R', waited = 2, expires_at = 1");
		assertNoEffect(locks, "a", Kind.ACQUIRE);
		update("expires_at = " + (now() + TTL));
		assertThat(run(Kind.ACQUIRE, locks, "a")).containsExactlyInAnyOrderElementsOf(tokens("first_token"));
		assertThat(run(Kind.ACQUIRE, locks, "b")).hasSize(this.rejectable ? locks : 0)
			.allMatch((done) -> "jvm".equals(done.rejection().holder()));
		assertThat(rows("waited")).containsOnly("2");
		update("waited = 0");
		long before = now();
		assertThat(run(Kind.KEEP, locks, "a")).hasSize(locks);
		assertThat(rows("lock_state, attempt, instance, first_token, waited, expires_at >= " + (before + TTL)))
			.containsOnly("C 0 0 t");
		assertThat(run(Kind.ACQUIRE, locks, "a")).hasSize(this.rejectable ? locks : 0)
			.allMatch((done) -> done.rejection().kept());
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void anAcquisitionAfterItsDeadlineHasNoEffect(int locks) throws SQLException {
		// Every deadline is now in the database's past.
		this.clock.reset(now() - TTL, System.nanoTime());
		assertThat(run(Kind.ACQUIRE, locks, "a")).isEmpty();
		assertThat(rows("lock_key")).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(strings = { "RELEASE", "KEEP", "RENEW", "EXTEND" })
	void conditionsAreCheckedAgainAfterAWaitForTheRow(Kind kind) throws Exception {
		run(Kind.ACQUIRE, 1, "a");
		FutureTask<List<Done>> command = new FutureTask<>(() -> run(kind, 1, "a"));
		try (Connection other = server.dataSource().getConnection(); Statement statement = other.createStatement()) {
			other.setAutoCommit(false);
			statement.execute("UPDATE distributed_lock SET attempt = 'b'");
			new Thread(command).start();
			Awaitility.await().until(() -> !server.query("SELECT pid FROM pg_locks WHERE NOT granted").isEmpty());
			other.commit();
		}
		assertThat(command.get(20, TimeUnit.SECONDS)).isEmpty();
		assertThat(rows("lock_state, attempt")).containsExactly("H b");
	}

	@Test
	void acquisitionThatGetsItsRowAfterItsDeadlineHasNoEffect() throws Exception {
		run(Kind.ACQUIRE, 1, "a");
		update("expires_at = 1");
		// The deadline is 150 ms ahead in the database's time.
		long limit = now() + 150_000;
		long start = System.nanoTime();
		this.clock.reset(limit - TimeUnit.SECONDS.toMicros(20), start);
		long deadline = start + TimeUnit.SECONDS.toNanos(20);
		FutureTask<List<Done>> command = new FutureTask<>(() -> run(Kind.ACQUIRE, 1, "b", deadline));
		try (Connection other = server.dataSource().getConnection(); Statement statement = other.createStatement()) {
			other.setAutoCommit(false);
			statement.execute("SELECT * FROM distributed_lock FOR UPDATE");
			new Thread(command).start();
			Awaitility.await().pollInterval(Duration.ofMillis(20)).until(() -> now() > limit);
			other.commit();
		}
		assertThat(command.get(20, TimeUnit.SECONDS)).isEmpty();
	}

	@Test
	void batchChecksItsConditionsAgainAfterAWaitForARow() throws Exception {
		run(Kind.ACQUIRE, 2, "a");
		FutureTask<List<Done>> command = new FutureTask<>(() -> run(Kind.RELEASE, 2, "a"));
		try (Connection other = server.dataSource().getConnection(); Statement statement = other.createStatement()) {
			other.setAutoCommit(false);
			statement.execute("UPDATE distributed_lock SET attempt = 'b'");
			new Thread(command).start();
			// A batch does not wait long for a row.
			Awaitility.await()
				.pollInterval(Duration.ofMillis(1))
				.until(() -> command.isDone() || !server.query("SELECT pid FROM pg_locks WHERE NOT granted").isEmpty());
			other.commit();
		}
		Awaitility.await().pollDelay(Duration.ZERO).until(command::isDone);
		assertThat(rows("lock_state, attempt")).containsOnly("H b");
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	void commandChangesOnlyTheLocksThatItNames(int locks) throws SQLException {
		run(Kind.ACQUIRE, 3, "a");
		run(Kind.RELEASE, locks, "a");
		assertThat(rows("lock_state")).filteredOn("H"::equals).hasSize(3 - locks);
	}

	@Test
	void expiredLockIsAcquiredForItsTtl() throws SQLException {
		run(Kind.ACQUIRE, 1, "a");
		update("expires_at = 1, last_token = 1");
		long before = now();
		assertThat(run(Kind.ACQUIRE, 1, "b")).singleElement().matches((done) -> done.rejection() == null);
		assertThat(rows("attempt, last_token - first_token, expires_at >= " + (before + TTL))).containsOnly("b 4 t");
	}

	@Test
	void lateRenewalNeverShortensTheTtl() throws SQLException {
		run(Kind.ACQUIRE, 1, "a");
		long expiry = now() + 2 * TTL;
		update("expires_at = " + expiry);
		run(Kind.RENEW, 1, "a");
		assertThat(rows("expires_at")).containsExactly(String.valueOf(expiry));
	}

	@Test
	void onlyAReleaseMayBeLostInACrash() throws SQLException {
		Databases.execute(pool,
				"CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS"
						+ " $$ BEGIN NEW.instance = current_setting('synchronous_commit'); RETURN NEW; END $$",
				"CREATE TRIGGER note BEFORE INSERT OR UPDATE ON distributed_lock FOR EACH ROW EXECUTE FUNCTION note()");
		try {
			for (Kind kind : List.of(Kind.ACQUIRE, Kind.RENEW, Kind.EXTEND, Kind.KEEP)) {
				run(kind, 1, "a");
				assertThat(rows("instance")).as("%s", kind).containsExactly("on");
			}
		}
		finally {
			Databases.execute(pool, "DROP TRIGGER note ON distributed_lock");
		}
	}

	private void assertNoEffect(int locks, String attempt, Kind... kinds) throws SQLException {
		List<String> before = rows("l");
		for (Kind kind : kinds) {
			assertThat(run(kind, locks, attempt)).as("%s", kind).allMatch((done) -> done.rejection() != null);
		}
		assertThat(rows("l")).isEqualTo(before);
	}

	private List<Done> run(Kind kind, int locks, String attempt) throws SQLException {
		return run(kind, locks, attempt, System.nanoTime() + Duration.ofSeconds(20).toNanos());
	}

	private List<Done> run(Kind kind, int locks, String attempt, long deadline) throws SQLException {
		List<Request> requests = IntStream.range(0, locks)
			.mapToObj((i) -> new Request("stock:" + i, attempt, TOKENS, TTL, deadline,
					kind == Kind.ACQUIRE && this.rejectable))
			.toList();
		try (Session session = this.sessions.open(true, deadline)) {
			return this.statements.run(session, kind, requests, deadline);
		}
	}

	private static void update(String assignments) {
		Databases.execute(pool, "UPDATE distributed_lock SET " + assignments);
	}

	private static List<Done> tokens(String expression) {
		return rows("lock_key, " + expression).stream()
			.map((row) -> row.split(" "))
			.map((row) -> new Done(row[0], Long.parseLong(row[1])))
			.toList();
	}

	private static List<String> rows(String columns) {
		return server.query("SELECT concat_ws(' ', " + columns + ") FROM distributed_lock l ORDER BY lock_key");
	}

	private static long now() {
		return Long.parseLong(server.query(Dialect.POSTGRESQL.sql().clock()).get(0));
	}

}
