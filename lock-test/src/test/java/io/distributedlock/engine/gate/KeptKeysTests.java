package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E10: an instance remembers a limited number of kept keys, and the store enforces
 * the rest.
 */
@Tag("E10")
class KeptKeysTests extends VirtualTimeFixture {

	private static final Duration WINDOW = Duration.ofMinutes(30);

	static Stream<Named<IntFunction<LockRequest>>> windows() {
		return Stream.of(Named.of("keepFor", (id) -> payment(id).withKeepFor(WINDOW)),

				Named.of("minHold", (id) -> payment(id).withMinHold(WINDOW)));
	}

	@ParameterizedTest
	@MethodSource("windows")
	void evictedKeyIsStillRejected(IntFunction<LockRequest> request) {
		LockEngine locks = otherJvm("jvm-2");
		int keys = KeptKeys.CAPACITY + 500;
		for (int id = 0; id < keys; id++) {
			locks.executeWithoutResult(request.apply(id), Lease::fencingToken);
		}
		assertThat(gateCount(locks)).isEqualTo(KeptKeys.CAPACITY);
		for (int id = 0; id < keys; id++) {
			assertThat(locks.tryAcquire(request.apply(id))).isEmpty();
		}
		assertThat(gateCount(locks)).isEqualTo(KeptKeys.CAPACITY);
	}

	@Test
	void callerThatWaitsAtAnEvictedKeyContinuesToWaitInTheStore() throws Exception {
		LockEngine locks = otherJvm("jvm-2");
		locks.executeWithoutResult(stock().withKeepFor(WINDOW), Lease::fencingToken);
		CompletableFuture<Lease> waiting = locks.acquireAsync(stock().withWaitTime(WINDOW));
		for (int id = 0; id < KeptKeys.CAPACITY; id++) {
			locks.executeWithoutResult(payment(id).withKeepFor(WINDOW), Lease::fencingToken);
		}
		assertThat(locks.find(key(), null).orElseThrow().queue()).hasSize(1);
		assertThat(waiting).isNotDone();
	}

	@Test
	void callerThatWaitsAcquiresTheKeyWhenItsPeriodEnds() throws Exception {
		this.engine.executeWithoutResult(stock().withKeepFor(Duration.ofMillis(200)), Lease::fencingToken);
		assertThat(this.engine.acquireAsync(stock().withWaitTime(WINDOW)).get(10, TimeUnit.SECONDS).release()).isTrue();
		advanceUntil(() -> gateCount(this.engine) == 0);
	}

	@Test
	void unconfirmedKeepIsNotRetriedAfterTheLockHasExpired() {
		StoreException outage = new StoreException("No route.", false, true, null);
		this.faults.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.failBefore(outage) : Fault.none());
		this.engine.executeWithoutResult(stock().withTtl(SHORT_TTL).withKeepFor(WINDOW), Lease::fencingToken);
		this.clock.sleep(SHORT_TTL.multipliedBy(3));
		this.faults.resetCounts();
		this.clock.sleep(Duration.ofSeconds(10));
		assertThat(this.faults.count(CommandKind.RELEASE)).isZero();
	}

	private static LockRequest payment(int id) {
		return LockRequest.of("payment", id).withWaitTime(Duration.ZERO);
	}

}
