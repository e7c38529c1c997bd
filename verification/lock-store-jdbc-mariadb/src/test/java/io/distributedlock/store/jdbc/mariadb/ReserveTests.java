package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.server.PgBouncer;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.DirectFieldAccessor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Commands use the store's reserve while the pool is full (rules D40 and D41).
 */
@Tag("all")
class ReserveTests {

	private static final int SIZE = 5;

	private static PostgresServer postgres;

	private final List<Connection> occupied = new ArrayList<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private DataSource source;

	private Commands commands;

	@BeforeAll
	static void startPostgres() {
		postgres = PostgresServer.start();
		for (String database : List.of("listen", "mariadb")) {
			DataSource direct = new DriverManagerDataSource(url(database));
			JdbcLockStore.schemaStatements(direct, "reserve_lock").forEach(new JdbcTemplate(direct)::execute);
		}
	}

	@AfterAll
	static void stopPostgres() {
		postgres.close();
	}

	@AfterEach
	void stop() throws Exception {
		this.threads.shutdownNow();
		vacate();
		if (this.commands != null) {
			this.commands.close();
			Pool.close(this.source);
		}
	}

	static Stream<Arguments> cells() {
		return Stream.concat(Stream.of(Arguments.of(Pool.AGROAL, "listen")),
				Stream.of(Pool.HIKARI, Pool.HIKARI_WITHOUT_AUTO_COMMIT, Pool.DRUID, Pool.TOMCAT, Pool.DBCP2, Pool.C3P0)
					.flatMap((pool) -> Stream.of("listen", "poll", "mysql").map((each) -> Arguments.of(pool, each))));
	}

	@ParameterizedTest
	@MethodSource("cells")
	void twentyTransactionsPerConnectionLockWithFewAdditionalThreads(Pool pool, String database) throws Exception {
		start(pool, database);
		occupy();
		lock();
		List<Future<Object>> requests = submit(20 * SIZE, this::lockWithConnection);
		lock();
		assertThat(this.commands.store.pool().borrowers(Duration.ZERO).count()).isLessThanOrEqualTo(20);
		vacate();
		join(requests);
	}

	@Test
	void lazyProxyUsesTheReserve() throws Exception {
		this.source = Pool.HIKARI.open(url("listen"), "SELECT 1", SIZE);
		start(new LazyConnectionDataSourceProxy(this.source), true);
		occupy();
		lock();
	}

	@Test
	void reserveExistsBehindPgBouncer() throws Exception {
		assumeTrue(PgBouncer.isInstalled(), PgBouncer.INSTALL);
		try (PgBouncer bouncer = PgBouncer.start(postgres, "transaction")) {
			this.source = Pool.HIKARI_WITHOUT_AUTO_COMMIT.open(bouncer.url() + "&prepareThreshold=0", "SELECT 1", SIZE);
			start(this.source, true);
			occupy();
			lock();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "listen", "mysql" })
	void lockedRowsDoNotDelayRenewalsOnTheReserve(String database) throws Exception {
		start(Pool.HIKARI, database);
		List<LockKey> keys = Stream.generate(this::lock).limit(10).toList();
		occupy();
		try (Connection stalled = DriverManager.getConnection(url(database))) {
			stalled.setAutoCommit(false);
			List<Future<AcquireReply>> blocked = new ArrayList<>();
			for (LockKey key : keys) {
				Pool.run(stalled, "SELECT 1 FROM reserve_lock WHERE lock_key = '" + key.id() + "' FOR UPDATE");
				blocked.add(this.commands.store.acquire(Commands.command(key, AttemptId.random(), Commands.TTL))
					.toCompletableFuture());
				lock();
			}
			assertThat(blocked).noneMatch(Future::isDone);
			stalled.rollback();
			for (Future<AcquireReply> reply : blocked) {
				assertThat(reply.get()).isInstanceOf(AcquireReply.Granted.class);
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "listen", "poll" })
	void reserveReturnsAfterTheServerHasEndedAllConnections(String database) throws Exception {
		start(Pool.HIKARI, database);
		AtomicInteger inARow = new AtomicInteger();
		submit(100, () -> {
			while (!this.threads.isShutdown()) {
				try (Connection connection = this.source.getConnection()) {
					Pool.run(connection, "SELECT 1");
					Commands.get(this.commands.store
						.acquire(Commands.command(newKey(), AttemptId.random(), Duration.ofMillis(200))));
					inARow.incrementAndGet();
				}
				catch (SQLException | StoreException ex) {
					inARow.set(0);
				}
				// HikariCP lets a thread that borrows again immediately overtake the
				// queue.
				LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
			}
			return null;
		});
		await().until(() -> inARow.get() > 300);
		postgres.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
				+ " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
		inARow.set(0);
		await().atMost(Duration.ofSeconds(40)).until(() -> inARow.get() > 300);
	}

	@ParameterizedTest
	@EnumSource(names = { "HIKARI", "DRUID", "TOMCAT", "DBCP2", "C3P0" })
	void applicationCanUseEveryConnectionWithoutAReserve(Pool pool) throws Exception {
		this.source = pool.open(url("mysql"), "SELECT 1", SIZE);
		this.commands = new Commands(JdbcLockStore.builder(this.source).table("reserve_lock").reserve(false).build());
		CyclicBarrier all = new CyclicBarrier(SIZE);
		for (int round = 0; round < 10; round++) {
			lock();
			join(submit(SIZE, () -> {
				try (Connection connection = this.source.getConnection()) {
					all.await(10, TimeUnit.SECONDS);
					return Pool.run(connection, "SELECT 1");
				}
			}));
			assertThat(hasReserve()).isFalse();
		}
	}

	@Test
	void oneWaitingThreadDoesNotReceiveTheReserve() throws Exception {
		start(Pool.HIKARI, "poll");
		occupy();
		List<Future<Object>> waiting = submit(1, this::lockWithConnection);
		await().during(Duration.ofSeconds(2)).until(() -> hasReserve() && !waiting.get(0).isDone());
		lock();
		vacate();
		join(waiting);
	}

	@Test
	void replacedWorkerReturnsItsConnectionAndEnds() throws Exception {
		start(Pool.HIKARI, "poll");
		long workers = workers();
		occupy();
		lock();
		assertThat(workers()).isGreaterThan(workers);
		vacate();
		await().until(() -> workers() == workers);
		await().until(() -> ((HikariDataSource) this.source).getHikariPoolMXBean().getActiveConnections() == 1);
	}

	@Test
	void commandThatTimesOutEndsALongPause() throws Exception {
		this.source = Pool.HIKARI.open(url("poll"), "SELECT 1", SIZE);
		((HikariDataSource) this.source).setConnectionTimeout(6000);
		start(this.source, false);
		occupy();
		this.occupied.add(this.source.getConnection());
		this.occupied.remove(0).close();
		assertThat(receivesReserve()).isFalse();
		this.occupied.add(this.source.getConnection());
		assertThat(this.commands.store.acquire(Commands.command(newKey(), AttemptId.random(), Duration.ofSeconds(1))))
			.failsWithin(Duration.ofSeconds(10));
		vacate();
		await().until(this::hasReserve);
	}

	@Test
	void applicationDoesNotReceiveAReserveThatHasBroken() throws Exception {
		start(Pool.HIKARI, "poll");
		occupy();
		for (Connection connection : this.occupied) {
			Pool.run(connection, "SET application_name = 'occupied'");
		}
		String others = " FROM pg_stat_activity WHERE backend_type = 'client backend'"
				+ " AND application_name <> 'occupied' AND pid <> pg_backend_pid()";
		assertThat(postgres.query("SELECT pg_terminate_backend(pid, 10000)" + others)).isNotEmpty();
		this.commands.store.suspend();
		try (Connection connection = this.source.getConnection()) {
			assertThat(connection.isValid(10)).isTrue();
		}
	}

	@Test
	void suspendedPoolDrainsAndReceivesAReserveAgain() throws Exception {
		HikariDataSource pool = (HikariDataSource) Pool.HIKARI.open(url("poll"), "SELECT 1", SIZE);
		this.source = pool;
		pool.setAllowPoolSuspension(true);
		start(pool, false);
		occupy();
		pool.getHikariPoolMXBean().suspendPool();
		List<Future<Object>> queued;
		try {
			pool.getHikariPoolMXBean().softEvictConnections();
			lock();
			vacate();
			await().until(() -> pool.getHikariPoolMXBean().getTotalConnections() == 0);
			queued = submit(SIZE, this::lockWithConnection);
		}
		finally {
			pool.getHikariPoolMXBean().resumePool();
		}
		join(queued);
		await().until(this::hasReserve);
	}

	@Test
	void nestedTransactionsReceiveTheLastConnectionBeforeThePoolTimesOut() throws Exception {
		this.source = Pool.HIKARI.open(url("mysql"), "SELECT 1", SIZE);
		((HikariDataSource) this.source).setConnectionTimeout(4000);
		start(this.source, false);
		occupy();
		submit(1, () -> {
			while (hasReserve()) {
				lock();
			}
			return null;
		});
		join(submit(SIZE - 1, () -> {
			try (Connection inner = this.source.getConnection()) {
				return Pool.run(inner, "SELECT 1");
			}
		}));
		await().during(Duration.ofSeconds(3)).until(() -> !hasReserve());
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void reserveIsReturnedBeforeAFullPoolRemovesItAsAbandoned(boolean listen) throws Exception {
		DruidDataSource pool = (DruidDataSource) Pool.DRUID.open(url("listen"), "SELECT 1", SIZE);
		this.source = pool;
		pool.setRemoveAbandoned(true);
		pool.setRemoveAbandonedTimeout(3);
		// The requests could otherwise overtake the reserve's successor for any time.
		pool.setUseUnfairLock(false);
		start(pool, listen);
		List<Future<Object>> requests = submit(2 * SIZE, () -> {
			while (!this.threads.isShutdown()) {
				lockWithConnection();
			}
			return null;
		});
		await().during(Duration.ofSeconds(4)).until(() -> pool.removeAbandoned() == 0);
		this.threads.shutdown();
		join(requests);
		assertThat(pool.getRemoveAbandonedCount()).isZero();
	}

	// HikariCP retires a connection in the same way after maxLifetime.
	@ParameterizedTest
	@ValueSource(strings = { "listen", "poll" })
	void poolCanRetireAReserveThatWasUsed(String database) throws Exception {
		start(Pool.HIKARI, database);
		occupy();
		lock();
		vacate();
		String old = "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND backend_start < '"
				+ postgres.query("SELECT now()").get(0) + "'";
		((HikariDataSource) this.source).getHikariPoolMXBean().softEvictConnections();
		await().atMost(Duration.ofSeconds(20)).until(() -> postgres.query(old).isEmpty());
		occupy();
		lock();
	}

	@ParameterizedTest
	@ValueSource(strings = { "listen", "mysql" })
	void suspensionAndShutdownReturnTheReserveToAFullPool(String database) throws Exception {
		start(Pool.HIKARI, database);
		HikariDataSource pool = (HikariDataSource) this.source;
		for (Runnable stop : List.<Runnable>of(this.commands.store::suspend, this.commands.store::close)) {
			this.commands.store.resume();
			await().until(this::hasReserve);
			occupy();
			lock();
			stop.run();
			await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == SIZE - 1);
			vacate();
		}
	}

	private static String url(String database) {
		return database.matches("listen|poll") ? postgres.url() : MariaDbServer.shared().url(database, "test");
	}

	private void start(Pool pool, String database) throws Exception {
		this.source = pool.open(url(database), "SELECT 1", SIZE);
		start(this.source, database.equals("listen"));
	}

	private void start(DataSource source, boolean listen) {
		this.commands = new Commands(JdbcLockStore.builder(source)
			.name("reserve")
			.table("reserve_lock")
			.commandTimeout(Duration.ofSeconds(3))
			.listen(listen)
			.build());
		await().until(this::hasReserve);
	}

	private boolean hasReserve() {
		return ((Sessions) new DirectFieldAccessor(this.commands.store).getPropertyValue("sessions")).reserve()
			.exists();
	}

	private static long workers() {
		return Thread.getAllStackTraces()
			.keySet()
			.stream()
			.filter((thread) -> thread.getName().matches("distributed-lock-reserve-\\d+"))
			.count();
	}

	private boolean receivesReserve() {
		long end = System.nanoTime() + Duration.ofSeconds(3).toNanos();
		return await().until(this::hasReserve, (exists) -> exists || System.nanoTime() - end > 0);
	}

	private void occupy() throws SQLException {
		while (this.occupied.size() < SIZE - 1) {
			this.occupied.add(this.source.getConnection());
		}
	}

	private void vacate() {
		this.occupied.forEach(JdbcUtils::closeConnection);
		this.occupied.clear();
	}

	private static LockKey newKey() {
		return LockKey.of("reserve", UUID.randomUUID());
	}

	private LockKey lock() {
		LockKey key = newKey();
		AttemptId attempt = AttemptId.random();
		assertThat(this.commands.acquire(key, attempt)).isInstanceOf(AcquireReply.Granted.class);
		assertThat(this.commands.renew(key, attempt)).isEqualTo(RenewReply.RENEWED);
		assertThat(this.commands.release(key, attempt)).isInstanceOf(ReleaseReply.Released.class);
		return key;
	}

	private LockKey lockWithConnection() throws SQLException {
		try (Connection connection = this.source.getConnection()) {
			Pool.run(connection, "SELECT 1");
			return lock();
		}
	}

	private List<Future<Object>> submit(int count, Callable<Object> request) {
		return Stream.generate(() -> this.threads.submit(request)).limit(count).toList();
	}

	private static void join(List<Future<Object>> requests) throws Exception {
		for (Future<Object> request : requests) {
			request.get(1, TimeUnit.MINUTES);
		}
	}

}
