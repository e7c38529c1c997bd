package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * ShardingSphere-JDBC with several data sources (rule D34).
 */
@Tag("all")
@Tag("release")
class ShardingSphereTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final String SPLITTING = """
			- !READWRITE_SPLITTING
			  dataSourceGroups:
			    group:
			      writeDataSourceName: ds0
			      readDataSourceNames: [ds1]
			      transactionalReadQueryStrategy:\s""";

	/** Simulates a server whose clock is years ahead. */
	private static final String WRONG_CLOCK = "&sessionVariables=timestamp=2100000000";

	private final HikariDataSource tables = MariaDbServer.shared().pool("mysql");

	private final String url = this.tables.getJdbcUrl();

	private DataSource source;

	@AfterEach
	void closePools() throws Exception {
		this.tables.close();
		if (this.source != null) {
			Pool.close(this.source);
		}
	}

	@Test
	void usesTheClockOfTheLockTablesAndWarnsAboutOtherShards() throws Exception {
		String shard = MariaDbServer.shared().url("mysql", MariaDbServer.shared().newDatabase());
		this.source = Pool.shardingSphere(List.of(this.url, shard + WRONG_CLOCK), "SELECT 1", "");
		try (Commands commands = commands()) {
			assertThat(commands.store.check()).singleElement().asString().contains("@LockDataSource");
			lockRepeatedly(commands);
		}
	}

	@Test
	void readWriteSplittingFailsAtStartupAndNamesTheRemedy() throws Exception {
		this.source = Pool.shardingSphere(List.of(this.url, this.url), "SELECT 1", SPLITTING + "DYNAMIC");
		try (Commands commands = commands()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(commands.store::check)
				.withMessageContaining("transactionalReadQueryStrategy: PRIMARY");
		}
	}

	@Test
	void readWriteSplittingWorksIfTransactionsReadFromThePrimary() throws Exception {
		this.source = Pool.shardingSphere(List.of(this.url, this.url + WRONG_CLOCK), "SELECT 1", SPLITTING + "PRIMARY");
		try (Commands commands = commands()) {
			assertThat(commands.store.check()).isEmpty();
			lockRepeatedly(commands);
		}
	}

	@Test
	void batchOfAcquisitionsDoesNotLockRowsOnTheReplica() throws Exception {
		try (TcpProxy replica = new TcpProxy(MariaDbServer.shared().port())) {
			this.source = Pool.shardingSphere(
					List.of(this.url, this.url.replace(":" + MariaDbServer.shared().port(), ":" + replica.port())),
					"SELECT 1", SPLITTING + "PRIMARY");
			try (Commands commands = commands()) {
				lockRepeatedly(commands);
				replica.holdRepliesTo("FOR UPDATE");
				assertThat(commands.store.acquireEach(IntStream.range(0, 5)
					.mapToObj((i) -> Commands.command(LockKey.of("batch", i), AttemptId.random(), TIMEOUT))
					.toList())).allMatch((reply) -> Commands.get(reply) instanceof AcquireReply.Granted);
			}
		}
	}

	@Test
	void worksBehindAnotherPool() throws Exception {
		this.source = Pool.shardingSphere(List.of(this.url), "SELECT 1", "");
		try (HikariDataSource outer = new HikariDataSource()) {
			outer.setDataSource(this.source);
			try (Commands commands = commands(outer)) {
				assertThat(commands.store.check()).isEmpty();
				lockRepeatedly(commands);
			}
		}
	}

	@Test
	void uncontendedCommandTakesOneStatement() throws Exception {
		assumeTrue(Integer.getInteger("lock.test.mysql.port") != null, "MariaDB has no fast path here");
		int port = MariaDbServer.shared().port();
		try (TcpProxy proxy = new TcpProxy(port)) {
			this.source = Pool.shardingSphere(List.of(this.url.replace(":" + port, ":" + proxy.port())), "SELECT 1",
					"");
			try (JdbcLockStore store = JdbcLockStore.builder(this.source).build()) {
				assertThat(RoundTrips.count(proxy, store, 1, false)).isEqualTo(new RoundTrips(1, 1, 1));
				RoundTrips batch = RoundTrips.count(proxy, store, 5, false);
				assertThat(batch.acquire()).isLessThanOrEqualTo(3);
				assertThat(List.of(batch.renew(), batch.release())).containsOnly(1);
			}
		}
	}

	private void lockRepeatedly(Commands commands) throws Exception {
		for (int i = 0; i < 10; i++) {
			LockKey key = LockKey.of("stock", i);
			AttemptId attempt = AttemptId.random();
			assertThat(commands.acquire(key, attempt)).isInstanceOf(AcquireReply.Granted.class);
			assertThat(commands.enqueue(key, AttemptId.random())).isInstanceOf(AcquireReply.Refused.class);
			assertThat(commands.renew(key, attempt)).isEqualTo(RenewReply.RENEWED);
			assertThat(commands.release(key, attempt)).isInstanceOf(ReleaseReply.Released.class);
		}
		try (Connection connection = this.tables.getConnection()) {
			assertThat(Pool.run(connection, "SELECT COUNT(*) FROM distributed_lock")).isEqualTo("10");
		}
	}

	private Commands commands() {
		return commands(this.source);
	}

	private static Commands commands(DataSource source) {
		return new Commands(JdbcLockStore.builder(source).commandTimeout(TIMEOUT).build(), TIMEOUT);
	}

}
