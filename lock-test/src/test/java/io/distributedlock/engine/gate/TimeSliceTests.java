package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rules E7 and E8: the limits within which callers of one instance pass a lock to each
 * other without the store.
 */
@Tag("E8")
class TimeSliceTests extends VirtualTimeFixture {

	private static final Duration SLICE = Duration.ofMillis(80);

	private static final LockRequest REQUEST = stock().withWaitTime(Duration.ofMinutes(1));

	private final FaultyLockStore store = this.clock.faulty(this.server.connect("sliced"));

	@BeforeEach
	void leaveTheOriginOfTheClock() {
		this.clock.sleep(Duration.ofSeconds(1));
	}

	@ParameterizedTest
	@CsvSource({ "79, 0", "80, 1" })
	void lockPassesThroughTheStoreWhenTheSliceHasElapsed(long heldMillis, int releases) throws Exception {
		LockEngine locks = instance(64, SLICE);
		Lease first = locks.acquireAsync(REQUEST).get();
		CompletableFuture<Lease> next = locks.acquireAsync(REQUEST);
		this.clock.sleep(Duration.ofMillis(heldMillis));
		first.close();
		assertThat(next.get().isHeld()).isTrue();
		assertThat(this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isEqualTo(releases);
	}

	@Test
	void shortenedSliceExcludesOnlyCallersThatArrivedDuringIt() throws Exception {
		LockEngine locks = instance(64, SLICE);
		Lease remote = this.engine.acquire(REQUEST);
		List<CompletableFuture<Lease>> callers = callers(locks, 2);
		this.clock.sleep(SLICE.multipliedBy(3));
		remote.close();
		callers.get(0).get();
		callers.add(locks.acquireAsync(REQUEST));
		this.clock.sleep(SLICE.dividedBy(4));
		callers.add(locks.acquireAsync(REQUEST));
		callers.get(0).get().close();
		callers.get(1).get().close();
		assertThat(this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isZero();
		callers.get(2).get().close();
		assertThat(this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isOne();
	}

	@ParameterizedTest
	@CsvSource({ "39, 0", "40, 1" })
	void nextBlockIsRequestedAfterHalfOfTheSlice(long heldMillis, int requests) {
		LockEngine locks = instance(64, SLICE);
		callers(locks, 2);
		this.clock.sleep(Duration.ofMillis(heldMillis));
		this.store.resetCounts();
		callers(locks, 1);
		assertThat(this.store.count(CommandKind.EXTEND)).isEqualTo(requests);
	}

	@Test
	void largerBlockIsRequestedWhenHalfOfTheTokensAreUsed() throws Exception {
		LockEngine locks = instance(4, SLICE);
		List<CompletableFuture<Lease>> callers = callers(locks, 10);
		List<Long> requests = new ArrayList<>();
		List<Long> tokens = new ArrayList<>();
		for (CompletableFuture<Lease> caller : callers) {
			try (Lease lease = caller.get()) {
				this.clock.sleep(Duration.ZERO);
				requests.add(this.store.count(CommandKind.EXTEND));
				tokens.add(lease.fencingToken());
			}
		}
		// Blocks of 4, 8 and 16 tokens follow the single token of the first caller.
		assertThat(requests).containsExactly(1L, 1L, 2L, 2L, 2L, 2L, 2L, 2L, 3L, 3L);
		assertThat(tokens).isSorted().doesNotHaveDuplicates();
	}

	@Test
	void blocksOfOneTokenPreventLocalHandoff() throws Exception {
		List<CompletableFuture<Lease>> callers = callers(instance(1, SLICE), 2);
		callers.get(0).get().close();
		assertThat(this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isOne();
	}

	@ParameterizedTest
	@CsvSource({ "4898, 0", "4899, 1" })
	@Tag("E7")
	void handoffNeedsARenewalIfLessThanHalfOfTheTtlRemains(long heldMillis, int renewals) throws Exception {
		LockEngine locks = instance(64, Duration.ofMinutes(1));
		LockRequest request = REQUEST.withTtl(Duration.ofSeconds(10));
		Lease first = locks.acquireAsync(request).get();
		locks.acquireAsync(request);
		this.clock.sleep(Duration.ZERO);
		// The watchdog does not run during a jump. The allowance for drift is 102 ms.
		this.clock.jump(Duration.ofMillis(heldMillis));
		first.close();
		assertThat(this.store.count(CommandKind.RENEW)).isEqualTo(renewals);
	}

	@ParameterizedTest
	@CsvSource({ "0, 0, 50", "130, 0, 20", "400, 0, 6", "400, 4, 50", "580, 4, 20", "900, 4, 16", "1000, 10, 40",
			"1500, 100, 50", "1501, 100, 6" })
	void slowStoreHasLongerSlicesUntilARoundTakesHalfOfTheWaitTime(long roundMillis, long latencyMillis,
			long sliceMillis) {
		long millisecond = TimeUnit.MILLISECONDS.toNanos(1);
		HandoffRules rules = new HandoffRules(64, 50 * millisecond);
		long longestRound = rules.longestRound(3000 * millisecond, false);
		assertThat(rules.slice(roundMillis * millisecond, latencyMillis * millisecond, longestRound) / millisecond)
			.isEqualTo(sliceMillis);
	}

	@ParameterizedTest
	@CsvSource({ "false, 1400, 0", "false, 1600, 1", "true, 2600, 0", "true, 2800, 1" })
	void instanceThatHasSeenAWholeRoundKeepsLongSlicesForLonger(boolean hadSlice, long roundMillis, int releases)
			throws Exception {
		LockRequest request = REQUEST.withWaitTime(Duration.ofSeconds(3));
		LockEngine locks = instance(64, SLICE);
		this.store.otherwise((_) -> Fault.delay(Duration.ofMillis(10)));
		Lease earlier = hadSlice ? locks.acquireAsync(request).get() : null;
		CompletableFuture<Lease> remote = this.engine.acquireAsync(REQUEST);
		this.clock.sleep(SLICE);
		CompletableFuture<Lease> first = locks.acquireAsync(request);
		locks.acquireAsync(request).thenAccept(Lease::releaseAsync);
		if (earlier != null) {
			earlier.close();
		}
		this.clock.sleep(Duration.ofMillis(roundMillis).minus(SLICE));
		remote.get().close();
		Lease holder = first.get();
		this.clock.sleep(Duration.ofMillis(20));
		locks.acquireAsync(request);
		this.store.resetCounts();
		holder.close();
		this.clock.sleep(Duration.ofMillis(1));
		assertThat(this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isEqualTo(releases);
	}

	@ParameterizedTest
	@CsvSource({ "3000, 2700", "600, 460", "150, 80" })
	void roundLeavesAMarginOfTheWaitTime(long waitMillis, long roundMillis) {
		long millisecond = TimeUnit.MILLISECONDS.toNanos(1);
		assertThat(new HandoffRules(64, 50 * millisecond).longestRound(waitMillis * millisecond, true))
			.isEqualTo(roundMillis * millisecond);
	}

	private LockEngine instance(int leases, Duration slice) {
		return engine((builder) -> builder.store(this.store.store()).handoff(leases, slice));
	}

	private static List<CompletableFuture<Lease>> callers(LockEngine locks, int count) {
		return new ArrayList<>(Stream.generate(() -> locks.acquireAsync(REQUEST)).limit(count).toList());
	}

}
