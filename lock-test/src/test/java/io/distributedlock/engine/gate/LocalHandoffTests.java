package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the ttl and the tokens with which a lock passes to the next caller when replies
 * are late or missing.
 */
class LocalHandoffTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	private static final Duration LONG = Duration.ofSeconds(90);

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	private static final StoreException NO_REPLY = new StoreException("No reply", true, true, null);

	private final FaultyLockStore store = this.clock.faulty(this.server.connect("local"));

	private final AtomicInteger remoteHandoffs = new AtomicInteger();

	private final LockEngine locks = engine((builder) -> builder.store(this.store.store())
		.commandTimeout(TIMEOUT)
		.handoff(4, Duration.ofMinutes(1))
		.policies((name) -> name.equals("local") ? new LockPolicy(null, OnOutage.LOCAL) : LockPolicy.DEFAULT)
		.listener(new LockListener() {

			@Override
			public void onRemoteHandoff(LockKey key, String store) {
				LocalHandoffTests.this.remoteHandoffs.incrementAndGet();
			}

		}));

	@Test
	void nextCallerWaitsForTheTokensThatWereAlreadyRequested() {
		Lease first = lease(request(TTL));
		this.store.next(CommandKind.EXTEND, Fault.holdBack());
		CompletableFuture<Lease> next = request(TTL);
		first.close();
		this.clock.sleep(Duration.ZERO);
		assertThat(next).isNotDone();
		deliverRequests();
		assertThat(lease(next).fencingToken()).isGreaterThan(first.fencingToken());
		assertNoRelease();
	}

	@Test
	void callerWithALongerTtlGetsItAfterAPendingRenewalAndDoesNotPassItOn() {
		Lease first = lease(request(TTL));
		CompletableFuture<Lease> second = request(LONG);
		CompletableFuture<Lease> third = request(TTL);
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		advanceUntil(() -> !this.store.heldBack().isEmpty());
		first.close();
		this.clock.sleep(Duration.ofMillis(10));
		assertThat(second).isNotDone();
		deliverRequests();
		this.clock.sleep(Duration.ofMillis(10));
		assertTtl(lease(second), LONG);
		assertNoRelease();
		lease(second).close();
		assertTtl(lease(third), TTL);
	}

	@Test
	void callerWithALongerTtlAcquiresAgainAfterARenewalWithoutAReply() {
		Lease first = lease(request(TTL));
		CompletableFuture<Lease> next = request(LONG);
		this.store.next(CommandKind.RENEW, Fault.failBefore(NO_REPLY));
		this.clock.sleep(TTL.dividedBy(2));
		first.close();
		assertTtl(lease(next), LONG);
	}

	@Test
	void callerDoesNotInheritTheTtlOfAnEarlierRequestWithoutAReply() {
		this.store.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.failAfter(NO_REPLY));
		CompletableFuture<Lease> first = request(LONG);
		CompletableFuture<Lease> next = request(TTL);
		first.cancel(false);
		this.clock.sleep(Duration.ofMillis(100));
		assertTtl(lease(next), TTL);
	}

	@Test
	void localLockHasTheTtlOfTheCallerThatReceivesIt() {
		this.store.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.holdBack());
		LockRequest request = LockRequest.of("local").withWaitTime(LONG);
		CompletableFuture<Lease> first = this.locks.acquireAsync(request.withTtl(TTL));
		CompletableFuture<Lease> next = this.locks.acquireAsync(request.withTtl(LONG));
		first.cancel(false);
		this.store.heldBack().forEach(HeldRequest::expire);
		assertThat(lease(next).isDegraded()).isTrue();
		assertThat(lease(next).remaining()).isGreaterThan(TTL);
		assertThat(this.store.count(CommandKind.RENEW)).isZero();
	}

	@Test
	void callerAfterAnOutageIsToldOfContention() {
		this.store.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.failBefore(NO_REPLY));
		CompletableFuture<Lease> first = request(TTL);
		advanceUntil(first::isDone);
		CompletableFuture<Lease> next = this.locks.acquireAsync(stock().withWaitTime(Duration.ofMillis(50)));
		advanceUntil(next::isDone);
		assertThat(next).failsWithin(Duration.ZERO)
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
	}

	@Test
	void nextCallerReceivesTheLockOfAReleaseWithoutAReply() {
		Lease first = lease(request(LONG));
		CompletableFuture<Lease> next = request(TTL);
		this.store.next(CommandKind.RELEASE_AND_ENQUEUE, Fault.failAfter(NO_REPLY));
		first.close();
		this.clock.sleep(Duration.ofMillis(100));
		assertTtl(lease(next), TTL);
		lease(next).close();
		// Until its timeout, the store could execute a copy of that release.
		this.store.resetCounts();
		this.clock.sleep(TIMEOUT);
		assertThat(this.store.count(CommandKind.ABANDON)).isOne();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void handoffToAnotherInstanceIsReported(boolean localWaiter) {
		Lease first = lease(request(TTL));
		CompletableFuture<Lease> remote = otherJvm("remote").acquireAsync(stock().withWaitTime(LONG));
		if (localWaiter) {
			request(TTL);
		}
		this.clock.sleep(Duration.ZERO);
		first.close();
		assertThat(lease(remote).isHeld()).isTrue();
		assertThat(this.remoteHandoffs).hasValue(1);
	}

	@Test
	void severalLeasesAreReleasedInOneBatch() {
		List<Lease> leases = List.of(this.locks.acquire(LockRequest.of("a")), this.locks.acquire(LockRequest.of("b")));
		this.locks.releaseAll(leases);
		assertThat(this.store.batches()).isOne();
	}

	private CompletableFuture<Lease> request(Duration ttl) {
		return this.locks.acquireAsync(stock().withTtl(ttl).withWaitTime(Duration.ofMinutes(5)));
	}

	private Lease lease(CompletableFuture<Lease> request) {
		this.clock.sleep(Duration.ZERO);
		assertThat(request).isCompleted();
		return request.join();
	}

	private void deliverRequests() {
		this.store.heldBack().forEach(HeldRequest::deliver);
	}

	private void assertTtl(Lease lease, Duration ttl) {
		Duration stored = this.locks.find(key(), null).orElseThrow().remaining();
		assertThat(stored).isLessThanOrEqualTo(ttl);
		assertThat(lease.remaining()).isBetween(ttl.minusSeconds(2), stored);
	}

	private void assertNoRelease() {
		assertThat(this.store.count(CommandKind.RELEASE) + this.store.count(CommandKind.RELEASE_AND_ENQUEUE)).isZero();
	}

}
