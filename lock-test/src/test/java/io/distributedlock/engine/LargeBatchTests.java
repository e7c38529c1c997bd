package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.policy.BatchLimit;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests for calls with more keys than a store can serve within one command timeout.
 */
@Tag("gate")
class LargeBatchTests extends VirtualTimeFixture {

	static Stream<LockRequest> kinds() {
		return Stream.of(stock(), stock().withFair(true), stock().withMode(LockMode.READ), stock().withPermits(2),
				stock().withMinHold(Duration.ofSeconds(20)));
	}

	@ParameterizedTest
	@ValueSource(strings = { "all", "asynchronous", "each" })
	void slowStoreServesTheBatchAndOtherCallers(String call) throws Exception {
		Lease unrelated = heldByAnother(this.engine, LockRequest.of("job").withTtl(Duration.ofSeconds(3)));
		AtomicLong busyUntil = new AtomicLong(this.clock.nanoTime());
		this.faults.otherwise((kind) -> {
			// The store executes one command in two milliseconds.
			long now = this.clock.nanoTime();
			return Fault.delay(Duration.ofNanos(busyUntil.updateAndGet((end) -> Math.max(end, now) + 2_000_000) - now));
		});
		List<LockRequest> requests = requests(1001,
				stock().withTtl(Duration.ofSeconds(3)).withWaitTime(Duration.ofMillis(1)));
		Future<Boolean> batch = onThread(() -> {
			List<Lease> leases = switch (call) {
				case "all" -> this.engine.acquireAll(requests).leases();
				case "each" -> leases(this.engine.tryAcquireEach(requests));
				default -> this.engine.acquireAllAsync(requests).get().leases();
			};
			return leases.size() == requests.size() && this.engine.releaseAll(leases);
		});
		while (!batch.isDone()) {
			this.engine.acquire(stock().withWaitTime(Duration.ZERO)).close();
		}
		assertThat(batch.get()).isTrue();
		assertThat(unrelated.release()).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void busyKeyInALaterSliceReleasesAllOthers() throws Exception {
		heldByAnother(otherJvm("other"), LockRequest.of("device", 999));
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.acquireAll(requests(1000, stock())));
		advanceUntil(() -> gateCount(this.engine) == 0);
		assertThat(this.server.size()).isOne();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1000, 10_000 })
	void outageCostsOneSlice(int keys) {
		this.faults.otherwise((kind) -> Fault.dropRequest());
		long start = this.clock.nanoTime();
		assertThat(this.engine.tryAcquireEach(requests(keys, stock()))).hasSize(keys)
			.hasOnlyElementsOfType(LockOutcome.Failed.class);
		assertThat(since(start)).isLessThan(Duration.ofSeconds(2));
		assertThat(this.faults.count(CommandKind.ACQUIRE)).isEqualTo(100);
	}

	@Test
	void failureOfOneKeyDoesNotFailLaterSlices() {
		this.faults.next(CommandKind.ACQUIRE, Fault.dropRequest());
		assertThat(leases(this.engine.tryAcquireEach(requests(300, stock())))).hasSize(299);
	}

	@Test
	void failureOfOneKeyAmongBusyKeysDoesNotFailLaterSlices() {
		otherJvm("other").acquireAll(requests(100, stock()));
		this.faults.next(CommandKind.ACQUIRE, Fault.dropRequest());
		assertThat(leases(this.engine.tryAcquireEach(requests(300, stock())))).hasSize(200);
	}

	@Test
	void leaseThatExpiresDuringLaterSlicesIsNotGranted() {
		this.faults.otherwise((kind) -> Fault.delay(Duration.ofMillis(400)));
		List<LockOutcome> outcomes = this.engine
			.tryAcquireEach(requests(1000, stock().withTtl(Duration.ofSeconds(3)).withRenew(false)));
		assertThat(outcomes.get(0)).isInstanceOf(LockOutcome.Failed.class);
		assertThat(leases(outcomes)).isNotEmpty().allMatch(Lease::isHeld);
	}

	@Test
	void singleFailedReleasesDoNotDeferTheOthers() {
		MultiLease leases = this.engine.acquireAll(requests(2000, stock()));
		AtomicLong releases = new AtomicLong();
		this.faults.otherwise(
				(kind) -> (kind == CommandKind.RELEASE && List.of(50L, 150L).contains(releases.incrementAndGet()))
						? Fault.dropRequest() : Fault.none());
		leases.release();
		assertThat(this.server.size()).isLessThanOrEqualTo(2);
	}

	@Test
	void interruptReleasesTheEarlierSlices() {
		this.faults.otherwise((kind) -> {
			if (kind == CommandKind.ACQUIRE && this.faults.count(kind) == 250) {
				Thread.currentThread().interrupt();
			}
			return Fault.none();
		});
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.tryAcquireEach(requests(1000, stock())));
		assertThat(Thread.interrupted()).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void keyThatIsRepeatedInALaterSliceIsNested(LockRequest kind) {
		List<LockRequest> requests = new ArrayList<>(requests(150, kind));
		requests.add(requests.get(0));
		List<Lease> leases = leases(this.engine.tryAcquireEach(requests));
		assertThat(leases).hasSize(151);
		assertThat(leases.get(150).fencingToken()).isEqualTo(leases.get(0).fencingToken());
	}

	@ParameterizedTest
	@MethodSource("kinds")
	@Tag("long")
	void cleanupAfterAFailedReleaseIsLimitedAndComplete(LockRequest kind) {
		MultiLease leases = this.engine.acquireAll(requests(2000, kind.withTtl(Duration.ofMinutes(5))));
		this.faults.resetCounts();
		this.faults.otherwise((command) -> Fault.dropRequest());
		leases.release();
		this.clock.sleep(Duration.ofMillis(900));
		assertThat(this.faults.count()).isLessThan(800);
		this.faults.heal();
		this.clock.sleep(Duration.ofSeconds(25));
		assertThat(otherJvm("other").acquireAll(requests(2000, stock().withWaitTime(Duration.ZERO))).release())
			.isTrue();
	}

	@Test
	@Tag("long")
	void asynchronousReleaseOfTheLargestBatchNeedsLittleStack() throws Exception {
		MultiLease leases = this.engine.acquireAll(requests(100_000, stock()));
		FutureTask<CompletionStage<Boolean>> release = new FutureTask<>(leases::releaseAsync);
		new Thread(null, release, "small-stack", 192 * 1024).start();
		assertThat(release.get().toCompletableFuture().get()).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void tooManyKeysAreRejected() {
		List<LockRequest> requests = IntStream.range(0, 100_001).mapToObj((id) -> LockRequest.of("stock", id)).toList();
		assertThatIllegalArgumentException().isThrownBy(() -> this.engine.acquireAll(requests))
			.withMessageContainingAll("'stock'", "100000");
		assertThatIllegalArgumentException().isThrownBy(() -> this.engine.acquireAllAsync(requests));
		assertThatIllegalArgumentException().isThrownBy(() -> this.engine.tryAcquireEach(requests));
		BatchLimit.check(IntStream.range(0, 200_000).boxed().toList(), (id) -> id / 2, () -> "exactly at the limit");
	}

	@Test
	void repeatedKeysCountOnce() {
		assertThat(this.engine.acquireAll(Collections.nCopies(120_000, stock())).release()).isTrue();
	}

	private static List<LockRequest> requests(int count, LockRequest kind) {
		return IntStream.range(0, count)
			.mapToObj((id) -> LockRequest.of(LockKey.of("device", id), kind.settings()).withMode(kind.mode()))
			.toList();
	}

	private static List<Lease> leases(List<LockOutcome> outcomes) {
		return outcomes.stream().flatMap((outcome) -> outcome.lease().stream()).toList();
	}

}
