package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.LockStore;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests of long queues for one key. The store's clock stands still.
 */
@Tag("E8")
@Tag("all")
class ManyInstancesTests extends VirtualTimeFixture {

	private static final int TARGET_ROUND_MILLIS = 150;

	/** An eighth of 50 ms, rounded up to whole critical sections of 1 ms. */
	private static final int SHORTEST_SLICE_MILLIS = 7;

	private final InMemoryLockServer records = InMemoryLockServer.builder()
		.ticker(new ManualTicker())
		.reservation(Duration.ofHours(1))
		.build();

	private final BlockingQueue<Call> granted = new LinkedBlockingQueue<>();

	private final LockEngine observer = instance("observer");

	@ParameterizedTest
	@ValueSource(ints = { 10, 20, 80 })
	@Tag("long")
	void roundIsBoundedByItsTargetPlusTheShortestSliceOfEachInstance(int instances) throws Exception {
		int bound = TARGET_ROUND_MILLIS + instances * SHORTEST_SLICE_MILLIS;
		List<Call> calls = run(instances, 4, 3 * bound);
		assertThat(longestWait(calls)).isLessThanOrEqualTo(bound);
		assertThat(calls.stream().map(Call::instance).distinct()).hasSize(instances);
	}

	@Test
	void shortenedSliceServesAllCallersThatWaitedForIt() throws Exception {
		List<Call> calls = run(10, 20, 1000);
		assertThat(calls.subList(600, 1000)).extracting(Call::waitedMillis).containsOnly(199L);
		assertThat(switches(calls.subList(599, 1000))).isEqualTo(400 / 20);
	}

	@Test
	void longSlicesMoveFromInstanceToInstance() throws Exception {
		List<Call> calls = run(8, 4, 4000);
		assertThat(calls.stream().collect(Collectors.groupingBy(Call::instance, Collectors.counting())).values())
			.hasSize(8)
			.allSatisfy((leases) -> assertThat(leases).isBetween(400L, 600L));
	}

	@Test
	void twoInstancesKeepTheFullSlice() throws Exception {
		assertThat(switches(run(2, 8, 501))).isEqualTo(500 / 50);
	}

	@Test
	void readersThatWaitedLongAdmitFurtherReadersOnlyBriefly() throws Exception {
		LockEngine readers = instance("readers");
		Lease first = this.observer.acquire(request());
		CompletableFuture<Lease> reading = readers.acquireAsync(request().withMode(LockMode.READ));
		awaitQueue(1);
		CompletableFuture<Lease> writing = instance("writer").acquireAsync(request());
		awaitQueue(2);
		this.clock.sleep(Duration.ofMillis(TARGET_ROUND_MILLIS));
		first.close();
		Lease reader = reading.get();
		this.clock.sleep(Duration.ofMillis(SHORTEST_SLICE_MILLIS));
		CompletableFuture<Lease> lateReader = readers.acquireAsync(request().withMode(LockMode.READ));
		awaitQueue(2);
		reader.close();
		Lease writer = writing.get();
		assertThat(lateReader).isNotDone();
		writer.close();
		lateReader.get().close();
	}

	@Test
	void oneCommandRefreshesAllFairCallersOfAnInstance() {
		FaultyLockStore store = this.clock.faulty(this.records.connect("fair"));
		LockEngine waiting = instance(store.store());
		this.observer.acquire(request());
		for (int callers = 1; callers <= 10; callers++) {
			waiting.acquireAsync(request().withFair(true));
			awaitQueue(callers);
			this.clock.sleep(Duration.ofMillis(25));
		}
		long before = store.count(CommandKind.ACQUIRE_IN_ORDER);
		long start = this.clock.nanoTime();
		advanceUntil(() -> store.count(CommandKind.ACQUIRE_IN_ORDER) >= before + 5);
		// A re-check interval is at least 300 ms.
		assertThat(Duration.ofNanos(this.clock.nanoTime() - start)).isGreaterThan(Duration.ofMillis(4 * 300));
	}

	/** Each caller holds the lock for 1 ms, and immediately requests it again. */
	private List<Call> run(int instances, int callers, int leases) throws InterruptedException {
		Lease start = this.observer.acquire(request());
		for (int i = 0; i < instances; i++) {
			LockEngine instance = instance("instance-" + i);
			for (int caller = 0; caller < callers; caller++) {
				call(instance);
			}
			awaitQueue(i + 1);
		}
		start.close();
		List<Call> calls = new ArrayList<>();
		while (calls.size() < leases) {
			advanceUntil(() -> !this.granted.isEmpty());
			Call call = this.granted.take();
			calls.add(call);
			this.clock.jump(Duration.ofMillis(1));
			call(call.instance());
			call.lease().close();
		}
		return calls;
	}

	private void call(LockEngine instance) {
		long start = this.clock.nanoTime();
		instance.acquireAsync(request())
			.thenAccept((lease) -> this.granted
				.add(new Call(instance, lease, TimeUnit.NANOSECONDS.toMillis(this.clock.nanoTime() - start))));
	}

	private void awaitQueue(int length) {
		advanceUntil(() -> this.observer.find(key(), null).orElseThrow().queue().size() == length);
	}

	private LockEngine instance(String name) {
		return instance(this.records.connect(name));
	}

	private LockEngine instance(LockStore store) {
		return engine(
				(builder) -> builder.store(store).commandTimeout(Duration.ofSeconds(30)).deadlockDetection(false));
	}

	private static LockRequest request() {
		return stock().withTtl(Duration.ofMinutes(10))
			.withMaxHold(Duration.ofHours(1))
			.withWaitTime(Duration.ofHours(1))
			.withOwner(LockOwner.create("caller"));
	}

	private static long longestWait(List<Call> calls) {
		return calls.stream().mapToLong(Call::waitedMillis).max().orElseThrow();
	}

	private static int switches(List<Call> calls) {
		int switches = 0;
		for (int i = 1; i < calls.size(); i++) {
			switches += (calls.get(i).instance() != calls.get(i - 1).instance()) ? 1 : 0;
		}
		return switches;
	}

	private record Call(LockEngine instance, Lease lease, long waitedMillis) {
	}

}
