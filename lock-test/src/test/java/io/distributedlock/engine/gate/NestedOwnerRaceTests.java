package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.Internals;
import io.distributedlock.test.contract.Seeds;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Random trees of calls on one key (rule E19). Calls read or write, block or do not, give
 * up early, and outlive their parents. Calls that conflict overlap only if one is nested
 * in the other, every patient call acquires the lock, and no state is left.
 */
class NestedOwnerRaceTests extends EngineFixture {

	/** A call without a wait time fails if a pause exceeds the command timeout. */
	private final LockEngine locks = engine(
			(builder) -> builder.store(this.server.connect("jvm-2")).commandTimeout(Duration.ofSeconds(20)));

	private final List<Call> inside = new ArrayList<>();

	private final Queue<CompletableFuture<Void>> started = new ConcurrentLinkedQueue<>();

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4 })
	void unrelatedCallsNeverOverlap(long seed) throws Exception {
		Random random = new Random(Seeds.fixed(seed));
		for (int round = 0; round < 15; round++) {
			for (int root = 0; root < 3; root++) {
				start(new Call(null, Internals.ACCESS.forCall(LockContext.owner(), "root"), 0, false),
						random.nextLong());
			}
			for (CompletableFuture<Void> call = this.started.poll(); call != null; call = this.started.poll()) {
				call.get(30, TimeUnit.SECONDS);
			}
		}
		eventually().until(() -> gateCount(this.locks) == 0 && storeIsEmpty());
	}

	private CompletableFuture<Void> start(Call call, long seed) {
		CompletableFuture<Void> running = CompletableFuture.runAsync(() -> run(call, new Random(seed)), this.threads);
		this.started.add(running);
		return running;
	}

	private void run(Call call, Random random) {
		Lease lease = acquire(call, random);
		if (lease == null) {
			return;
		}
		try (lease) {
			enter(call);
			List<CompletableFuture<Void>> awaited = new ArrayList<>();
			for (int i = (call.depth < 3) ? random.nextInt(4) : 0; i > 0; i--) {
				boolean reads = call.reads || random.nextInt(4) == 0;
				Call inner = new Call(call, Internals.ACCESS.forCall(call.owner, "inner"), call.depth + 1, reads);
				CompletableFuture<Void> running = start(inner, random.nextLong());
				if (random.nextInt(4) > 0) {
					awaited.add(running);
				}
			}
			Thread.yield();
			awaited.forEach(CompletableFuture::join);
			leave(call);
		}
	}

	private @Nullable Lease acquire(Call call, Random random) {
		LockRequest request = stock().withOwner(call.owner).withMode(call.reads ? LockMode.READ : LockMode.WRITE);
		if (random.nextInt(6) > 0) {
			LockRequest patient = request.withWaitTime(Duration.ofSeconds(20));
			return random.nextBoolean() ? this.locks.acquire(patient) : this.locks.acquireAsync(patient).join();
		}
		try {
			return this.locks.acquire(request.withWaitTime(Duration.ofMillis(random.nextInt(2))));
		}
		catch (LockNotAcquiredException ex) {
			return null;
		}
	}

	private synchronized void enter(Call call) {
		assertThat(this.inside).allMatch((other) -> call.isNestedIn(other) || (call.reads && other.reads));
		this.inside.add(call);
	}

	private synchronized void leave(Call call) {
		this.inside.remove(call);
	}

	private record Call(@Nullable Call parent, LockOwner owner, int depth, boolean reads) {

		boolean isNestedIn(Call other) {
			return this.parent != null && (this.parent == other || this.parent.isNestedIn(other));
		}

	}

}
