package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.ManualClockFixture;
import io.distributedlock.test.Fault;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for rule E21. The store executes a release only when the test delivers it.
 */
class BackgroundReleaseTests extends ManualClockFixture {

	private static final Duration BRIEFLY = Duration.ofMillis(50);

	private final List<String> events = new CopyOnWriteArrayList<>();

	@Override
	protected LockEngine.Builder customizeLocal(LockEngine.Builder builder) {
		return builder.defaults(LockSettings.NONE.withBackgroundRelease(true)).listener(new Events());
	}

	@BeforeEach
	void holdBackReleases() {
		this.store.otherwise((kind) -> kind.name().startsWith("RELEASE") ? Fault.holdBack() : Fault.none());
	}

	@AfterEach
	void deliverReleases() {
		this.store.heal();
		this.store.heldBack().forEach(HeldRequest::deliver);
	}

	@ParameterizedTest
	@EnumSource
	void releaseReturnsBeforeTheReplyAndIsReportedAfterIt(Kind kind) {
		Lease lease = this.local.acquire(kind.request());
		assertThat(lease.release()).isTrue();
		assertThat(lease.isHeld()).isFalse();
		assertThat(lease.owner().leases()).isEmpty();
		assertThat(lease.state()).isNotEqualTo(LeaseState.RELEASED);
		assertThat(isFree("stock")).isFalse();
		assertThat(this.events).isEmpty();
		heldRequest(0).deliver();
		awaitEvents("released");
		assertThat(lease.state()).isEqualTo(LeaseState.RELEASED);
		assertThat(isFree("stock")).isTrue();
	}

	@ParameterizedTest
	@EnumSource
	void lossThatOnlyTheReleaseRevealsIsReportedAndNotThrown(Kind kind) {
		Lease lease = this.local.acquire(kind.request());
		loseRecords();
		lease.close();
		heldRequest(0).deliver();
		awaitEvents("lost NOT_OWNER");
		assertThat(lease.state()).isEqualTo(LeaseState.LOST);
	}

	@Test
	void releaseOfAReenteredLockReturnsBeforeTheReply() {
		Lease outer = this.local.acquire(request("stock"));
		this.engineClock.advance(Duration.ofMillis(1));
		this.local.acquire(request("stock").withOwner(outer.owner())).close();
		assertThat(outer.releaseAsync().toCompletableFuture()).isCompletedWithValue(true);
		assertThat(isFree("stock")).isFalse();
	}

	@Test
	void expiredLeaseIsThrown() {
		Lease lease = this.local.acquire(request("stock").withRenew(false));
		this.engineClock.advance(TTL);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lease::close);
	}

	@Test
	void signalledForcedReleaseIsThrown() {
		Lease lease = this.local.acquire(request("stock"));
		this.remote.forceRelease(lease.key(), null, lease.fencingToken());
		awaitEvents("lost FORCE_RELEASED");
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lease::close);
	}

	@Test
	void releaseWithoutReplyIsReportedAsUnconfirmedAndRetried() {
		this.local.acquire(request("stock")).close();
		heldRequest(0).expire();
		awaitEvents("unconfirmed", "released");
		eventually().until(() -> isFree("stock"));
	}

	static Stream<Arguments> pairs() {
		return Stream.of(Kind.values())
			.flatMap((first) -> Stream.of(Kind.values()).map((second) -> Arguments.of(first, second)));
	}

	@ParameterizedTest
	@MethodSource("pairs")
	void pendingReleaseDoesNotRejectTheNextCallerOfTheSameInstance(Kind first, Kind second) {
		this.local.acquire(first.request()).close();
		CompletableFuture<Lease> next = this.local.acquireAsync(second.request().withWaitTime(Duration.ZERO));
		heldRequest(0).deliver();
		assertThat(next).succeedsWithin(TIMEOUT);
	}

	@Test
	void nextCallerWaitsForAllPendingReleasesOfItsKey() {
		Lease first = this.local.acquire(Kind.PERMIT.request());
		this.local.acquire(Kind.PERMIT.request()).close();
		first.close();
		CompletableFuture<Lease> next = this.local.acquireAsync(request("stock").withWaitTime(Duration.ZERO));
		heldRequest(1).deliver();
		heldRequest(0).deliver();
		assertThat(next).succeedsWithin(TIMEOUT);
	}

	@Test
	void asynchronousReleaseCompletesBeforeTheReply() {
		assertThat(this.local.acquire(request("stock")).releaseAsync()).isCompletedWithValue(true);
		assertThat(this.events).isEmpty();
	}

	@Test
	void severalLocksAreReleasedInTheBackgroundAndCanBeAcquiredAgain() {
		List<LockRequest> both = Stream.of("from", "to")
			.map((name) -> request(name).withOwner(null).withWaitTime(Duration.ZERO))
			.toList();
		this.local.acquireAll(both).close();
		assertThat(this.events).isEmpty();
		CompletableFuture<?> again = this.local.acquireAllAsync(both);
		deliverReleases();
		assertThat(again).succeedsWithin(TIMEOUT);
		awaitEvents("released", "released");
	}

	@Test
	void keptKeyWaitsForTheReply() {
		Lease lease = this.local.acquire(request("stock").withKeepFor(Duration.ofMinutes(1)));
		lease.keep();
		assertWaitsForTheReply(lease);
	}

	@Test
	void minimumHoldWaitsForTheReply() {
		assertWaitsForTheReply(this.local.acquire(request("stock").withMinHold(Duration.ofMinutes(1))));
	}

	@Test
	void requestCanDisableTheSetting() {
		assertWaitsForTheReply(
				this.local.acquire(LockRequest.of(key(), LockSettings.NONE.withTtl(TTL).withBackgroundRelease(false))));
	}

	@Test
	void callerWaitsForTheReplyWhileTooManyReleasesArePending() {
		List<Lease> leases = new ArrayList<>();
		for (int i = 0; i < BackgroundReleases.LIMIT; i++) {
			leases.add(this.local.acquire(request("order-" + i)));
		}
		leases.forEach(Lease::close);
		assertWaitsForTheReply(this.local.acquire(request("stock")));
	}

	@Test
	void closeOfTheEngineWaitsForPendingReleasesAndTheirReports() {
		this.local.acquire(request("stock")).close();
		Future<?> closed = this.threads.submit(this.local::close);
		eventually().until(() -> !this.local.isRunning());
		assertThat(closed).failsWithin(BRIEFLY);
		heldRequest(0).deliver();
		assertThat(closed).succeedsWithin(TIMEOUT);
		assertThat(this.events).containsExactly("released");
	}

	@Test
	void callerWaitsForTheReplyOnlyWhileTheEngineIsStopped() {
		Lease lease = this.local.acquire(request("stock"));
		this.local.stop(Duration.ZERO);
		assertWaitsForTheReply(lease);
		this.local.start();
		assertThat(this.local.acquire(request("stock")).releaseAsync()).isCompletedWithValue(true);
	}

	private void assertWaitsForTheReply(Lease lease) {
		int index = this.store.heldBack().size();
		CompletableFuture<Boolean> released = lease.releaseAsync().toCompletableFuture();
		assertThat(released).isNotDone();
		heldRequest(index).deliver();
		assertThat(released).succeedsWithin(TIMEOUT).isEqualTo(true);
	}

	private void awaitEvents(String... expected) {
		eventually().until(() -> gates(this.local).backgroundReleases().isIdle());
		eventually().untilAsserted(() -> assertThat(this.events).containsExactly(expected));
	}

	enum Kind {

		EXCLUSIVE((request) -> request),

		FAIR((request) -> request.withFair(true)),

		PERMIT((request) -> request.withPermits(2)),

		READER((request) -> request.withMode(LockMode.READ)),

		READER_WITHOUT_RENEWAL((request) -> request.withMode(LockMode.READ).withRenew(false));

		private final UnaryOperator<LockRequest> customizer;

		Kind(UnaryOperator<LockRequest> customizer) {
			this.customizer = customizer;
		}

		LockRequest request() {
			return this.customizer.apply(ManualClockFixture.request("stock"));
		}

	}

	private final class Events implements LockListener {

		@Override
		public void onReleased(Lease lease, Duration held) {
			BackgroundReleaseTests.this.events.add("released");
		}

		@Override
		public void onReleaseUnconfirmed(Lease lease, Throwable cause) {
			BackgroundReleaseTests.this.events.add("unconfirmed");
		}

		@Override
		public void onLost(Lease lease, LockLostException exception, Duration held) {
			BackgroundReleaseTests.this.events.add("lost " + exception.reason());
		}

	}

}
