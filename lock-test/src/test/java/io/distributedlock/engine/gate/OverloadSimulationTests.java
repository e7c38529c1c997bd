package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E22, with callers that arrive independently of the replies. The store has a
 * latency, and executes one command at a time.
 */
@Tag("E22")
@Tag("all")
class OverloadSimulationTests extends VirtualTimeFixture {

	private static final long MILLIS = 1_000_000;

	/** The hold time for each permit, so that every key serves up to 50 calls/s. */
	private static final long HOLD = 20 * MILLIS;

	private static final long MEASURED = 2000 * MILLIS;

	private final Random random = new Random(Seeds.fixed(92));

	private final ScheduledExecutorService timer = this.clock.newTimer("simulation");

	private final AtomicLong storeBusyUntil = new AtomicLong(this.clock.nanoTime());

	private final List<LockEngine> fleet = new ArrayList<>();

	private final List<Served> served = Collections.synchronizedList(new ArrayList<>());

	private final AtomicInteger holders = new AtomicInteger();

	private volatile long acquisitionTime = MILLIS;

	static Stream<Setup> randomSetups() {
		Random random = new Random(Seeds.fixed(22));
		return Stream.of(Kind.values())
			.flatMap((kind) -> IntStream.of(2, 2, 10)
				.mapToObj((load) -> new Setup(kind, 1 + random.nextInt(8), load, 1 + random.nextInt(4),
						200 << random.nextInt(3))));
	}

	@ParameterizedTest
	@EnumSource(names = { "FAIR", "PERMITS" })
	void keyServesCallersAtTenTimesItsCapacity(Kind kind) {
		keyKeepsMostOfItsThroughput(new Setup(kind, 3, 10, 4, 200));
	}

	@ParameterizedTest
	@CsvSource({ "PERMITS, 200", "PERMITS, 3000", "FAIR, 3000", "MANY_PERMITS, 200" })
	void callersThatArriveFasterThanTheStoreRepliesSeeNoOutage(Kind kind, int waitMillis) {
		this.acquisitionTime = 8 * MILLIS;
		IntStream.range(0, 8).forEach((instance) -> connect(new Setup(kind, 8, 10, 1, waitMillis)));
		assertThat(run(kind, 10, Duration.ofMillis(waitMillis), (1500 + waitMillis) * MILLIS)).hasSizeGreaterThan(50);
	}

	@ParameterizedTest
	@MethodSource("randomSetups")
	void keyKeepsMostOfItsThroughput(Setup setup) {
		IntStream.range(0, setup.instances()).forEach((instance) -> connect(setup));
		long best = run(setup.kind(), 1, Duration.ofMinutes(1), 500 * MILLIS).size();
		List<Served> overloaded = run(setup.kind(), setup.load(), Duration.ofMillis(setup.waitMillis()),
				(500 + 2L * setup.waitMillis()) * MILLIS);
		assertThat((double) overloaded.size()).isGreaterThanOrEqualTo(0.8 * best);
		for (LockEngine instance : this.fleet) {
			List<Long> arrivals = overloaded.stream()
				.filter((call) -> call.instance() == instance)
				.map((call) -> call.arrivedAt() - overloaded.get(0).at())
				.toList();
			assertThat(arrivals).as("the calls of one instance").isNotEmpty();
			if (setup.kind() == Kind.FAIR || setup.kind() == Kind.FAIR_WITH_TWO_TTLS) {
				assertThat(arrivals).isSorted();
			}
		}
		advanceUntil(() -> storeIsEmpty() && this.fleet.stream().allMatch((each) -> gateCount(each) == 0));
	}

	private void connect(Setup setup) {
		Duration oneWay = Duration.ofMillis(setup.roundTripMillis()).dividedBy(2);
		FaultyLockStore store = this.clock
			.faulty(this.server.connect("instance-" + this.fleet.size(), this.timer, () -> oneWay));
		store.otherwise((command) -> {
			long now = this.clock.nanoTime();
			long time = command.name().startsWith("ACQUIRE") ? this.acquisitionTime : MILLIS;
			long done = this.storeBusyUntil.updateAndGet((until) -> now + Math.max(0, until - now) + time);
			return Fault.delay(Duration.ofNanos(done - now));
		});
		this.fleet.add(engine((builder) -> builder.store(store.store())));
	}

	/** Returns the calls that were served in the measured period. */
	private List<Served> run(Kind kind, int load, Duration waitTime, long leadIn) {
		long start = this.clock.nanoTime() + leadIn;
		List<CompletableFuture<?>> calls = new ArrayList<>();
		while (this.clock.nanoTime() - start < MEASURED) {
			this.clock.sleep(Duration.ofNanos((long) (this.random.nextExponential() * HOLD / load)));
			boolean patient = this.random.nextInt(100) == 0;
			CompletableFuture<?> call = call(kind, patient ? Duration.ofSeconds(10) : waitTime);
			calls.add(patient ? call : call.exceptionally((ex) -> {
				assertThat(ex).hasCauseInstanceOf(LockNotAcquiredException.class);
				return null;
			}));
		}
		calls.forEach(CompletableFuture::join);
		return this.served.stream().filter((call) -> call.at() - start >= 0 && call.at() - start < MEASURED).toList();
	}

	private CompletableFuture<?> call(Kind kind, Duration waitTime) {
		LockEngine instance = this.fleet.get(this.random.nextInt(this.fleet.size()));
		LockRequest request = kind.request(this.random.nextBoolean()).withWaitTime(waitTime);
		int weight = (request.mode() == LockMode.READ) ? 0 : 1;
		long arrivedAt = this.clock.nanoTime();
		return instance.acquireAsync(request).thenCompose((lease) -> {
			assertThat(this.holders.getAndAdd(weight)).as("other holders").isLessThan(kind.permits);
			this.served.add(new Served(instance, arrivedAt, this.clock.nanoTime()));
			CompletableFuture<Lease> worked = new CompletableFuture<>();
			this.timer.schedule(() -> {
				this.holders.addAndGet(-weight);
				worked.complete(lease);
			}, HOLD * kind.permits, TimeUnit.NANOSECONDS);
			return worked.thenCompose(Lease::releaseAsync).thenAccept((held) -> assertThat(held).isTrue());
		});
	}

	record Setup(Kind kind, int instances, int load, int roundTripMillis, int waitMillis) {
	}

	private record Served(LockEngine instance, long arrivedAt, long at) {
	}

	enum Kind {

		ORDINARY(1), FAIR(1), FAIR_WITH_TWO_TTLS(1), PERMITS(3), MANY_PERMITS(20), READ_WRITE(1), UNRENEWED_READERS(1);

		private final int permits;

		Kind(int permits) {
			this.permits = permits;
		}

		LockRequest request(boolean variant) {
			return switch (this) {
				case ORDINARY, PERMITS, MANY_PERMITS -> stock().withPermits(this.permits);
				case FAIR -> stock().withFair(true);
				case FAIR_WITH_TWO_TTLS -> stock().withFair(true).withTtl(Duration.ofSeconds(variant ? 20 : 30));
				case READ_WRITE -> variant ? stock().withMode(LockMode.READ) : stock();
				case UNRENEWED_READERS -> variant ? stock().withMode(LockMode.READ).withRenew(false) : stock();
			};
		}

	}

}
