package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.database.ConnectionIntervals;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A standby is promoted while the former primary stays reachable. New connections go to
 * the new primary, as they do after a DNS name has moved. Open connections remain.
 */
@Tag("all")
class FormerPrimaryTests {

	private static final int POOL_SIZE = 4;

	private static final Duration SOON = Duration.ofMillis(100);

	private static final Duration NEVER = Duration.ofHours(1);

	private static final LockKey KEY = LockKey.of("stock", 1);

	private final PostgresServer former = PostgresServer.start();

	private final PostgresServer promoted = this.former.startStandby();

	private final PGSimpleDataSource address = new PGSimpleDataSource();

	private final HikariDataSource pool = new HikariDataSource();

	@BeforeEach
	void fillPool() throws SQLException {
		this.address.setUrl(this.former.url());
		this.pool.setDataSource(this.address);
		this.pool.setMaximumPoolSize(POOL_SIZE);
		Databases.initialize(this.pool);
		List<Connection> connections = new ArrayList<>();
		for (int i = 0; i < POOL_SIZE; i++) {
			connections.add(this.pool.getConnection());
		}
		for (Connection connection : connections) {
			connection.close();
		}
	}

	@AfterEach
	void stop() {
		this.pool.close();
		this.promoted.close();
		this.former.close();
	}

	@Test
	void readOnlyFormerPrimaryFailsAtMostOneCommandPerConnectionAndLosesNoLock() {
		try (StoreFixture holder = store(false, NEVER)) {
			AttemptId attempt = AttemptId.random();
			holder.acquire(KEY, attempt);
			promote(true);
			List<RenewReply> replies = new ArrayList<>();
			for (int i = 0; i < 3 * POOL_SIZE; i++) {
				replies.add(holder.renew(KEY, attempt));
			}
			assertThat(replies).filteredOn((reply) -> reply != RenewReply.RENEWED)
				.hasSizeBetween(1, POOL_SIZE)
				.allMatch(RenewReply.Failed.class::isInstance);
			assertThat(Databases.lockedKeys(this.promoted.dataSource())).containsExactly(KEY.id());
		}
	}

	@Test
	void commandsFailOnAStandbyEvenIfTheyWouldNotWrite() {
		try (StoreFixture client = new StoreFixture(StoreFixture.builder(this.address).listen(false).build())) {
			AttemptId holder = AttemptId.random();
			client.acquire(KEY, holder);
			eventually().ignoreExceptions().until(() -> !Databases.lockedKeys(this.promoted.dataSource()).isEmpty());
			this.address.setPortNumbers(new int[] { this.promoted.port() });
			for (LockKey key : List.of(KEY, LockKey.of("free"))) {
				assertThatExceptionOfType(StoreException.class)
					.isThrownBy(() -> StoreFixture.get(client.store.inspect(key, holder, StoreFixture.TIMEOUT)))
					.withMessageContaining("read-only");
				assertThatExceptionOfType(StoreException.class)
					.isThrownBy(() -> client.release(key, AttemptId.random()));
				assertThat(client.renew(key, AttemptId.random())).isInstanceOf(RenewReply.Failed.class);
			}
		}
	}

	@Test
	void idleConnectionsLeaveAReadOnlyFormerPrimaryBeforeACommandFails() {
		try (StoreFixture idle = store(false, SOON)) {
			promote(true);
			eventually().until(() -> clients(this.former) == 0);
			assertThat(idle.acquire(KEY, AttemptId.random())).isInstanceOf(Granted.class);
		}
	}

	@Test
	void pollerLeavesAReadOnlyFormerPrimary() {
		try (StoreFixture waiter = store(false, NEVER); StoreFixture holder = storeOn(this.former)) {
			AttemptId held = AttemptId.random();
			AttemptId waiting = AttemptId.random();
			holder.acquire(KEY, held);
			assertThat(waiter.enqueue(KEY, waiting)).isInstanceOf(Refused.class);
			promote(true);
			try (StoreFixture moved = storeOn(this.promoted)) {
				moved.release(KEY, held);
			}
			eventually().until(() -> waiter.reserved.contains(waiting));
		}
	}

	@Test
	void listenerLeavesAReadOnlyFormerPrimary() {
		try (StoreFixture waiter = store(true, NEVER)) {
			eventually().until(() -> waiter.store.check().isEmpty());
			promote(true);
			assertNotifiedByTheNewPrimary(waiter);
		}
	}

	@Test
	void listenerFollowsThePoolAwayFromAWritableFormerPrimaryAndWarns() {
		ListAppender<ILoggingEvent> log = new ListAppender<>();
		Logger logger = (Logger) LoggerFactory.getLogger("io.distributedlock.store.jdbc.signal.ListenerServerCheck");
		log.start();
		logger.addAppender(log);
		try (StoreFixture waiter = store(true, NEVER)) {
			eventually().until(() -> waiter.store.check().isEmpty());
			promote(false);
			// The effect of maxLifetime: connections are retired unless they are in use.
			this.pool.getHikariPoolMXBean().softEvictConnections();
			assertNotifiedByTheNewPrimary(waiter);
		}
		finally {
			logger.detachAppender(log);
		}
		assertThat(log.list).anyMatch((event) -> event.getFormattedMessage().contains("stop the former primary"));
	}

	@Test
	void startupFailsWhileThePoolReachesTwoWritableServers() throws SQLException {
		promote(false);
		List<Connection> connections = new ArrayList<>();
		for (int i = 0; i < POOL_SIZE; i++) {
			connections.add(this.pool.getConnection());
		}
		// Their replacements lead to the new primary.
		connections.subList(0, 2).forEach(this.pool::evictConnection);
		for (Connection connection : connections.subList(2, POOL_SIZE)) {
			connection.close();
		}
		eventually().until(() -> this.pool.getHikariPoolMXBean().getIdleConnections() == POOL_SIZE);
		try (StoreFixture starting = store(false, NEVER)) {
			// A pause of the machine can make one check inconclusive.
			eventually()
				.untilAsserted(() -> assertThatExceptionOfType(StoreException.class).isThrownBy(starting.store::check)
					.withMessageContaining("two different PostgreSQL servers"));
			makeFormerPrimaryReadOnly();
			eventually().ignoreExceptions().until(() -> starting.store.check().isEmpty());
		}
	}

	/** The limit that docs/reference/stores/database.md states. */
	@Test
	void writableFormerPrimaryGrantsLocksUntilItIsMadeReadOnly() {
		try (StoreFixture early = store(false, NEVER)) {
			promote(false);
			try (StoreFixture late = storeOn(this.promoted)) {
				AttemptId stale = AttemptId.random();
				assertThat(late.acquire(KEY, AttemptId.random())).isInstanceOf(Granted.class);
				assertThat(early.acquire(KEY, stale)).isInstanceOf(Granted.class);
				makeFormerPrimaryReadOnly();
				eventually().until(() -> early.renew(KEY, stale) == RenewReply.NOT_OWNER);
			}
		}
	}

	private void assertNotifiedByTheNewPrimary(StoreFixture waiter) {
		eventually().until(() -> waiter.resumed.get() > 0);
		try (StoreFixture holder = storeOn(this.promoted)) {
			AttemptId held = AttemptId.random();
			AttemptId waiting = AttemptId.random();
			holder.acquire(KEY, held);
			eventually().ignoreExceptionsInstanceOf(StoreException.class)
				.until(() -> waiter.enqueue(KEY, waiting) instanceof Refused);
			holder.release(KEY, held);
			eventually().until(() -> waiter.reserved.contains(waiting));
		}
	}

	private void promote(boolean readOnly) {
		String position = this.former.query("SELECT pg_current_wal_lsn()").get(0);
		eventually().until(() -> this.promoted.query("SELECT pg_last_wal_replay_lsn() >= '" + position + "'")
			.equals(List.of("t")));
		assertThat(this.promoted.query("SELECT pg_promote()")).containsExactly("t");
		this.address.setPortNumbers(new int[] { this.promoted.port() });
		if (readOnly) {
			makeFormerPrimaryReadOnly();
		}
	}

	private void makeFormerPrimaryReadOnly() {
		this.former.query("ALTER SYSTEM SET default_transaction_read_only = on");
		this.former.query("SELECT pg_reload_conf()");
		eventually().until(() -> this.former.query("SHOW transaction_read_only").equals(List.of("on")));
	}

	private StoreFixture store(boolean listen, Duration idle) {
		return new StoreFixture(StoreFixture.builder(this.pool)
			.listen(listen)
			.commandTimeout(StoreFixture.TIMEOUT)
			.queueEntryTtl(Duration.ofMinutes(1))
			.intervals(new ConnectionIntervals(SOON, SOON, SOON, idle))
			.build());
	}

	private static StoreFixture storeOn(PostgresServer server) {
		return new StoreFixture(StoreFixture.builder(server.dataSource()).listen(false).build());
	}

	private static int clients(PostgresServer server) {
		return server
			.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
			.size();
	}

	private static ConditionFactory eventually() {
		return await().atMost(Duration.ofSeconds(20));
	}

}
