package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for the rejection of a repeated call (rule E10).
 */
@Tag("E10")
class RepeatedCallTests extends VirtualTimeFixture {

	private static final Duration LONG = Duration.ofMinutes(5);

	private static final LockRequest TRY = stock().withWaitTime(Duration.ZERO);

	private static final LockRequest ONCE = TRY.withKeepFor(LONG);

	private final AtomicInteger runs = new AtomicInteger();

	static Stream<LockRequest> keptRequests() {
		return Stream.of(ONCE, ONCE.withFair(true), TRY.withTtl(LONG).withKeepFor(LONG),
				ONCE.withWaitTime(Duration.ofMillis(50)));
	}

	@ParameterizedTest
	@MethodSource("keptRequests")
	void rejectionDistinguishesARunningCallFromACompletedOne(LockRequest request) throws Exception {
		LockEngine other = otherJvm("jvm-2");
		Lease first = heldByAnother(this.engine, request);
		assertThat(rejection(this.engine, request).earlierCallCompleted()).isFalse();
		assertThat(rejection(other, request).earlierCallCompleted()).isFalse();
		first.keep();
		first.close();
		assertThat(rejection(this.engine, request).earlierCallCompleted()).isTrue();
		LockNotAcquiredException remote = rejection(other, request);
		assertThat(remote.withUserMessage((locale) -> "Duplicate").earlierCallCompleted()).isTrue();
		assertThat(remote.reason()).isEqualTo(request.settings().waitTime().isZero() ? Reason.BUSY : Reason.TIMED_OUT);
	}

	@ParameterizedTest
	@MethodSource("keptRequests")
	void keyIsKeptInsideAnEnclosingLockThatDoesNotKeepIt(LockRequest request) {
		LockRequest enclosing = TRY.withFair(Boolean.TRUE.equals(request.settings().fair()));
		this.engine.executeWithoutResult(enclosing, (outer) -> {
			run(this.engine, request);
			assertThat(rejection(this.engine, request).earlierCallCompleted()).isTrue();
			// A request that does not keep the key still re-enters.
			this.engine.acquire(enclosing).close();
		});
		assertThat(rejection(this.engine, enclosing).earlierCallCompleted()).isTrue();
		assertThat(rejection(otherJvm("jvm-2"), request).earlierCallCompleted()).isTrue();
		assertThat(this.runs).hasValue(1);
	}

	@Test
	void callInsideAnEnclosingLockCanBeRepeatedAfterAFailureAndAfterThePeriod() {
		this.engine.executeWithoutResult(TRY, (outer) -> {
			assertThatIllegalStateException().isThrownBy(() -> this.engine.executeWithoutResult(ONCE, (lease) -> {
				throw new IllegalStateException("Declined");
			}));
			long start = this.clock.nanoTime();
			Duration period = Duration.ofMillis(200);
			run(this.engine, TRY.withKeepFor(period));
			run(this.engine, ONCE.withWaitTime(LONG));
			assertThat(since(start)).isGreaterThanOrEqualTo(period);
		});
		assertThat(this.runs).hasValue(2);
	}

	@Test
	void duplicateCheckIsTriedFirstAndDoesNotLimitTheWaitForOtherLocks() throws Exception {
		// In the global order, the stock would come first.
		LockRequest check = LockRequest.of("submit", "ann").withWaitTime(Duration.ZERO).asDuplicateCheck();
		List<LockRequest> requests = List.of(stock().withWaitTime(LONG), check);
		LockEngine other = otherJvm("jvm-2");
		Lease stock = heldByAnother(other, stock());
		LockOwner owner = LockOwner.create("first");
		Future<MultiLease> first = onThread(
				() -> this.engine.acquireAll(requests.stream().map((request) -> request.withOwner(owner)).toList()));
		advanceUntil(() -> this.engine.waiting().stream().anyMatch((waited) -> waited.key().equals(key())));
		for (LockEngine duplicate : List.of(this.engine, other)) {
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> duplicate.acquireAll(requests))
				.matches((ex) -> ex.reason() == Reason.BUSY && check.key().equals(ex.key()));
		}
		assertThat(other.acquireAllAsync(requests)).failsWithin(Duration.ofSeconds(10))
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
		stock.close();
		try (MultiLease leases = first.get()) {
			assertThat(leases.leases()).hasSize(2).allMatch(Lease::isHeld);
		}
	}

	@Test
	void duplicateCheckIsReleasedIfAnotherLockTimesOut() throws Exception {
		LockRequest check = LockRequest.of("submit", "ann").withKeepFor(LONG).asDuplicateCheck();
		Lease stock = heldByAnother(this.engine, stock());
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.acquireAll(List.of(stock().withWaitTime(Duration.ofMillis(50)), check)))
			.matches((ex) -> ex.reason() == Reason.TIMED_OUT && key().equals(ex.key()));
		assertThat(this.engine.find(check.key(), null)).isEmpty();
		stock.close();
	}

	private LockNotAcquiredException rejection(LockEngine engine, LockRequest request) {
		return assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> run(engine, request))
			.actual();
	}

	private void run(LockEngine engine, LockRequest request) {
		engine.executeWithoutResult(request, (lease) -> this.runs.incrementAndGet());
	}

}
