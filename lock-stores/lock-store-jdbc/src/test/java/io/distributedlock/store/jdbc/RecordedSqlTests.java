package io.distributedlock.store.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.RecordingDatabase.Trait;
import io.distributedlock.store.jdbc.database.ConnectionIntervals;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares the JDBC calls of the store with a recording for each database that CI does
 * not run: statements, their order, parameter types, timeouts and transaction boundaries.
 * This is the only check of the exact SQL for Oracle and SQL Server.
 */
@Execution(ExecutionMode.CONCURRENT)
class RecordedSqlTests {

	/** Not a whole number of seconds, so that rounding is visible. */
	private static final Duration TIMEOUT = Duration.ofMillis(60_500);

	private static final Duration TTL = Duration.ofHours(1);

	private static final Duration SHORT = Duration.ofMillis(200);

	private static final LockKey KEY = LockKey.of("stock", "1");

	private static final AttemptId HOLDER = new AttemptId(1, 1);

	private static final AttemptId WAITER = new AttemptId(2, 2);

	private RecordingDatabase database;

	private JdbcLockStore store;

	@AfterEach
	void close() throws SQLException {
		if (this.store != null) {
			this.store.close();
		}
		this.database.close();
	}

	@ParameterizedTest
	@CsvSource({ "oracle, Oracle", "sqlserver, Microsoft SQL Server" })
	void callsMatchTheRecording(String name, String product) throws SQLException {
		this.database = new RecordingDatabase(product);
		step("schema",
				() -> String.join("\n--\n", JdbcLockStore.schemaStatements(this.database.source(), "app.locks")));
		recordUnusualSetups();
		start(Set.of());
		step("check", this.store::check);
		recordExclusiveLocks();
		recordSharedLocks();
		this.database.advanceClock(Duration.ofDays(1));
		step("clean up", this.store::cleanUp);
		recordSignalsAndMessages(name);
	}

	private void recordUnusualSetups() {
		for (Trait trait : Trait.values()) {
			start(Set.of(trait));
			step("check", this.store::check);
			if (trait != Trait.NO_BATCH_COUNTS) {
				command("acquire", () -> this.store.acquire(acquire(LockKey.of("setup", trait.name()), HOLDER)));
			}
		}
	}

	private void recordExclusiveLocks() {
		command("acquire", () -> this.store.acquire(acquire(KEY, HOLDER)));
		command("renew", () -> this.store.renew(List.of(new RenewCommand(KEY, HOLDER, TTL.plus(TTL), TIMEOUT))));
		command("extend", () -> this.store.extend(new ExtendCommand(KEY, HOLDER, TTL, 2, TIMEOUT)));
		command("inspect", () -> this.store.inspect(KEY, TIMEOUT).thenApply((found) -> found.isPresent()));
		command("release", () -> this.store.release(new ReleaseCommand(KEY, HOLDER, Duration.ZERO, TIMEOUT)));
		List<AcquireCommand> three = List.of(acquire(LockKey.of("many", "1"), new AttemptId(3, 1)),
				acquire(LockKey.of("many", "2"), new AttemptId(3, 2)),
				acquire(LockKey.of("many", "3"), new AttemptId(3, 3)));
		command("acquire three keys",
				() -> this.store.acquireEach(three)
					.stream()
					.reduce((a, b) -> a.thenCompose((done) -> b))
					.orElseThrow());
	}

	private void recordSharedLocks() {
		LockKey key = LockKey.of("catalog", "1");
		command("acquire a read lock", () -> this.store
			.acquireShared(new SharedAcquireCommand(key, HOLDER, Share.READERS, TTL, false, TIMEOUT)));
		command("renew a read lock",
				() -> this.store.renewShared(List.of(new RenewCommand(key, HOLDER, TTL.plus(TTL), TIMEOUT))));
		command("release a read lock",
				() -> this.store.releaseShared(new ReleaseCommand(key, HOLDER, Duration.ZERO, TIMEOUT)));
	}

	private void recordSignalsAndMessages(String name) {
		this.store.subscribe(Proxies.of(SignalReceiver.class, (method, arguments) -> null));
		this.store.receiveMessages((message) -> {
		});
		LockKey other = LockKey.of("stock", "2");
		command("acquire a lock that remains held", () -> this.store.acquire(acquire(other, new AttemptId(4, 4))));
		long token = ((AcquireReply.Granted) command("acquire", () -> this.store.acquire(acquire(KEY, HOLDER))))
			.firstToken();
		command("enqueue", () -> this.store.acquireOrEnqueue(acquire(KEY, WAITER)));
		command("enqueue again", () -> this.store.acquireOrEnqueue(acquire(KEY, new AttemptId(5, 5))));
		command("force release", () -> this.store.forceRelease(KEY, token, TIMEOUT));
		command("abandon", () -> this.store.abandon(new AbandonCommand(KEY, new AttemptId(5, 5), TIMEOUT)));
		// Some queries start after one second. An update has no expected text to wait
		// for.
		long updateAt = System.nanoTime() + Duration.ofSeconds(Recordings.UPDATE ? 5 : 0).toNanos();
		Awaitility.await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
			this.store.send(this.store.instanceId(), "message");
			assertThat(System.nanoTime() - updateAt).isNotNegative();
			Recordings.assertMatches(name, this.database.transcript());
		});
	}

	private void start(Set<Trait> traits) {
		if (this.store != null) {
			this.store.close();
		}
		this.database.setTraits(traits);
		Duration idle = traits.isEmpty() ? SHORT : TTL;
		step("start " + traits, () -> {
			this.store = JdbcLockStore.builder(this.database.source())
				.instanceId("jvm")
				.commandTimeout(TIMEOUT)
				.queueEntryTtl(Duration.ofMinutes(5))
				.intervals(new ConnectionIntervals(SHORT, SHORT, SHORT, idle))
				.build();
			return this.store;
		});
	}

	private Object command(String title, Supplier<CompletionStage<?>> command) {
		return step(title, () -> command.get().toCompletableFuture().join());
	}

	private Object step(String title, Supplier<?> action) {
		this.database.note("# " + title);
		Object result;
		try {
			result = action.get();
		}
		catch (StoreException ex) {
			result = ex.getMessage();
		}
		catch (CompletionException ex) {
			result = ex.getCause().getMessage();
		}
		this.database.note("=> " + result);
		return result;
	}

	private static AcquireCommand acquire(LockKey key, AttemptId attempt) {
		return new AcquireCommand(key, attempt, TTL, 1, false, TIMEOUT);
	}

}
