package io.distributedlock.store.jdbc.mariadb;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply.Released;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Kills a MySQL server that has its default settings, and starts it again (rule D7). The
 * operating system keeps running, so the drill does not simulate a power failure.
 */
@EnabledIfEnvironmentVariable(named = "LOCK_TEST_MYSQLD", matches = ".+")
class MySqlCrashDrill {

	private static final Duration HOUR = Duration.ofHours(1);

	private static final Duration LIMIT = Duration.ofMinutes(2);

	private static final int PORT = FreePorts.reserve();

	@TempDir
	private static Path directory;

	private static Process server;

	private static HikariDataSource pool;

	private final AtomicInteger holders = new AtomicInteger();

	private final AtomicLong lastToken = new AtomicLong();

	private final AtomicInteger leases = new AtomicInteger();

	private final AtomicBoolean finished = new AtomicBoolean();

	@BeforeAll
	static void install() throws Exception {
		assertThat(launch("--initialize-insecure").waitFor()).isZero();
		pool = new HikariDataSource();
		pool.setJdbcUrl("jdbc:mysql://127.0.0.1:" + PORT + "/test?user=root&createDatabaseIfNotExist=true");
		pool.setMaximumPoolSize(30);
		start();
		try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
			for (String sql : JdbcLockStore.schemaStatements(pool, "distributed_lock")) {
				statement.execute(sql);
			}
		}
	}

	@AfterAll
	static void stop() {
		server.destroyForcibly().onExit().join();
		pool.close();
	}

	@Test
	void acknowledgedCommandsAreDurable() throws IOException {
		LockKey held = LockKey.of("held", 1);
		LockKey kept = LockKey.of("kept", 1);
		LockKey passed = LockKey.of("passed", 1);
		AttemptId holder = AttemptId.random();
		AttemptId leaving = AttemptId.random();
		AttemptId second = AttemptId.random();
		AttemptId third = AttemptId.random();
		try (Commands one = commands(); Commands two = commands(); Commands three = commands()) {
			// The first command of a store is a full transaction.
			List.of(one, two, three).forEach((each) -> each.acquire(LockKey.of("first", 1), AttemptId.random()));
			one.acquire(held, holder);
			one.acquire(kept, holder);
			long token = ((Granted) one.acquire(passed, holder)).firstToken();
			Commands.get(one.store.release(new ReleaseCommand(kept, holder, HOUR, Commands.TIMEOUT)));
			three.enqueue(passed, leaving);
			two.enqueue(passed, second);
			Commands.get(three.store.abandon(new AbandonCommand(passed, leaving, Commands.TIMEOUT)));
			three.enqueue(passed, third);
			assertThat(one.release(passed, holder)).isEqualTo(new Released(true));
			crash();
			assertThat(one.renew(held, holder)).isEqualTo(RenewReply.RENEWED);
			assertThat(two.acquire(kept, second)).matches((reply) -> reply instanceof Refused no && no.kept());
			assertThat(one.renew(passed, holder)).isEqualTo(RenewReply.NOT_OWNER);
			assertThat(one.acquire(passed, AttemptId.random())).isInstanceOf(Refused.class);
			assertThat(((Granted) two.enqueue(passed, second)).firstToken()).isGreaterThan(token);
			assertThat(two.release(passed, second)).isEqualTo(new Released(true));
			assertThat(three.enqueue(passed, third)).isInstanceOf(Granted.class);
		}
	}

	@Test
	void contendedKeyHasOneHolderAndIncreasingTokens() throws Exception {
		ExecutorService threads = Executors.newCachedThreadPool();
		List<LockEngine> engines = new ArrayList<>();
		List<Future<?>> callers = new ArrayList<>();
		try {
			for (int i = 0; i < 5; i++) {
				LockEngine engine = LockEngine.builder().store(JdbcLockStore.builder(pool).build()).build();
				engines.add(engine);
				callers.add(threads.submit(() -> call(engine)));
				callers.add(threads.submit(() -> call(engine)));
			}
			for (int i = 0; i < 3; i++) {
				awaitLeases(callers);
				crash();
			}
			awaitLeases(callers);
			this.finished.set(true);
			for (Future<?> caller : callers) {
				caller.get();
			}
		}
		finally {
			this.finished.set(true);
			threads.shutdownNow();
			engines.forEach(LockEngine::close);
		}
	}

	private Void call(LockEngine engine) throws InterruptedException {
		// A short wait time makes callers leave the queue.
		LockRequest request = LockRequest.of("stock", 1).withTtl(HOUR).withWaitTime(Duration.ofMillis(200));
		while (!this.finished.get()) {
			try (Lease lease = engine.acquire(request)) {
				assertThat(this.holders.incrementAndGet()).isOne();
				assertThat(this.lastToken.getAndSet(lease.fencingToken())).isLessThan(lease.fencingToken());
				Thread.sleep(1);
				this.holders.decrementAndGet();
				this.leases.incrementAndGet();
			}
			catch (LockNotAcquiredException | LockStoreException ex) {
				Thread.sleep(10);
			}
		}
		return null;
	}

	/**
	 * Also returns if a caller has failed, so that its error is reported.
	 */
	private void awaitLeases(List<Future<?>> callers) {
		int before = this.leases.get();
		await().atMost(LIMIT)
			.until(() -> this.leases.get() > before + 500 || callers.stream().anyMatch(Future::isDone));
	}

	private static Commands commands() {
		return new Commands(JdbcLockStore.builder(pool).queueEntryTtl(HOUR).reservation(HOUR).build());
	}

	private static void crash() throws IOException {
		server.destroyForcibly().onExit().join();
		pool.getHikariPoolMXBean().softEvictConnections();
		start();
	}

	private static void start() throws IOException {
		server = launch("--bind-address=127.0.0.1", "--port=" + PORT, "--mysqlx=OFF",
				"--socket=" + directory.resolve("socket"));
		await().atMost(LIMIT).ignoreExceptionsInstanceOf(SQLException.class).until(() -> {
			try (Connection connection = pool.getConnection()) {
				return connection.isValid(0);
			}
		});
	}

	private static Process launch(String... arguments) throws IOException {
		List<String> command = new ArrayList<>(List.of(System.getenv("LOCK_TEST_MYSQLD"), "--no-defaults",
				"--datadir=" + directory.resolve("data"), "--user=" + System.getProperty("user.name")));
		command.addAll(List.of(arguments));
		return new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
	}

}
