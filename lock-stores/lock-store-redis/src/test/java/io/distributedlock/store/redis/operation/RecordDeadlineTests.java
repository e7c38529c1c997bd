package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.recovery.HeldRecords;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.startup.Connector;
import io.distributedlock.testsupport.exclusion.Caller;
import io.distributedlock.testsupport.exclusion.Command;
import io.distributedlock.testsupport.exclusion.Fields;
import io.distributedlock.testsupport.exclusion.Kind;
import io.distributedlock.testsupport.exclusion.Step;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The store restores a lost record until the deadline that it remembers. That deadline
 * counts from the request of each command, as the engine's does.
 */
@Tag("gate")
class RecordDeadlineTests {

	private static final Duration TTL = StoreFixture.TTL;

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static RedisLockStore store;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		store = new StoreFixture(StoreFixture.unguardedBuilder(redis).queueEntryTtl(TTL).build()).awaitSignals("one")
			.store();
	}

	@AfterEach
	void resume() {
		redis.command("CLIENT", "UNPAUSE");
	}

	@Test
	void acquisition() {
		for (Kind kind : Kind.basic()) {
			assertCountsFromTheRequest(new Caller(store, LockKey.of("free", kind), kind, TTL), Command.ACQUIRE);
		}
	}

	@Test
	void commandOfAHolder() {
		for (Step step : Step.prolonging()) {
			if (step.longer()) {
				LockKey key = LockKey.of("held", step.kind(), step.command());
				assertCountsFromTheRequest(step.holder(store, key, TTL), step.command());
			}
		}
	}

	@Test
	void downgrade() {
		Caller writer = holder("downgraded");
		AttemptId reader = AttemptId.random();
		DowngradeCommand command = new DowngradeCommand(writer.key(), writer.attempt(), reader, TTL, Caller.TIMEOUT);
		assertCountsFromTheRequest(() -> store.downgrade(command), () -> reader, TTL, "downgrade");
	}

	@Test
	void redlockRaisesTheTokens() {
		Caller holder = holder("raised");
		Duration ttl = TTL.multipliedBy(2);
		assertCountsFromTheRequest(() -> submit(new RaiseOperation(context(), holder.key(), holder.attempt(),
				RaiseOperation.SAME_FIRST, holder.lastToken(), ttl, deadline())), holder::attempt, ttl, "raise");
	}

	@Test
	void redlockRestoresARecord() {
		Caller placeholder = holder("restored");
		HolderRecord record = new HolderRecord(AttemptId.random(), "0".repeat(32) + "one");
		assertCountsFromTheRequest(() -> submit(
				new RestoreOperation(context(), placeholder.key(), placeholder.attempt(), record, TTL, deadline())),
				record::attempt, TTL, "restore");
	}

	@Test
	void redlockRemembersARenewedRecord() {
		Caller holder = holder("remembered");
		context().records().remove(holder.attempt());
		assertCountsFromTheRequest(
				() -> submit(new KeepOperation(context(), holder.key(), holder.attempt(), TTL, deadline())),
				holder::attempt, TTL, "keep");
	}

	private static Caller holder(String name) {
		return new Caller(store, LockKey.of(name), Kind.EXCLUSIVE, TTL).acquired();
	}

	private static CompletionStage<?> submit(StoreOperation<?> operation) {
		context().submit(operation);
		return operation;
	}

	private static long deadline() {
		return System.nanoTime() + Caller.TIMEOUT.toNanos();
	}

	private static StoreContext context() {
		return Objects.requireNonNull(Fields.read(store, "connector", Connector.class).connection()).context();
	}

	private static void assertCountsFromTheRequest(Caller caller, Command command) {
		assertCountsFromTheRequest(() -> caller.send(command), caller::attempt, caller.ttl(),
				command + " of " + caller);
	}

	private static void assertCountsFromTheRequest(Supplier<CompletionStage<?>> command, Supplier<AttemptId> holder,
			Duration ttl, String description) {
		redis.command("CLIENT", "PAUSE", "60000", "WRITE");
		long start = System.nanoTime();
		CompletionStage<?> reply = command.get();
		await().pollInterval(Duration.ofMillis(1))
			.until(() -> !redis.command("INFO", "clients").contains("blocked_clients:0"));
		long arrived = System.nanoTime();
		redis.command("CLIENT", "UNPAUSE");
		StoreFixture.get(reply);
		HeldRecords records = context().records();
		assertThat(Objects.requireNonNull(records.get(holder.get()), description).remaining(start) - ttl.toNanos())
			.as(description)
			.isBetween(0L, arrived - start);
	}

}
