package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;

import io.distributedlock.DetachedLock;
import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E5 for each command that sets a deadline. A holder cannot distinguish a slow
 * request from a slow reply, so a ttl begins when the request is sent.
 */
@Tag("E5")
class SlowReplyTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	private static final Duration DELAY = Duration.ofMillis(400);

	private final FaultyLockStore store = this.clock.faulty(this.server.connect("slow"));

	private final LockEngine locks = engine((builder) -> builder.store(this.store.store()));

	private final LockRequest request = stock().withTtl(TTL).withOwner(LockOwner.create("holder"));

	@ParameterizedTest
	@EnumSource
	void acquisition(Kind kind) throws Exception {
		Lease lease = withSlowReply(() -> this.locks.acquire(kind.of(this.request)));
		assertBeganWithTheRequest(lease, TTL);
	}

	@Test
	void acquisitionOfSeveralLocks() throws Exception {
		LockRequest other = LockRequest.of("other").withTtl(TTL).withOwner(this.request.owner());
		List<Lease> leases = withSlowReply(() -> this.locks.acquireAll(List.of(other, this.request)).leases());
		assertBeganWithTheRequest(leases.get(0), TTL);
	}

	@ParameterizedTest
	@EnumSource
	void renewal(Kind kind) throws Exception {
		Lease lease = this.locks.acquire(kind.of(this.request));
		withSlowReply(() -> "The watchdog sends the command");
		assertBeganWithTheRequest(lease, TTL);
	}

	@ParameterizedTest
	@EnumSource
	void extension(Kind kind) throws Exception {
		Lease lease = this.locks.acquire(kind.of(this.request));
		withSlowReply(() -> {
			lease.extend(TTL.multipliedBy(2));
			return lease;
		});
		assertBeganWithTheRequest(lease, TTL.multipliedBy(2));
	}

	@Test
	void fairLockThatAReleasePassesOn() throws Exception {
		LockRequest fair = this.request.withFair(true);
		Lease first = this.locks.acquire(fair);
		CompletableFuture<Lease> next = nextCaller(fair);
		withSlowReply(first::releaseAsync);
		advanceUntil(next::isDone);
		assertBeganWithTheRequest(next.join(), TTL);
	}

	@Test
	void readLockOfADowngrade() throws Exception {
		Lease writer = this.locks.acquire(this.request);
		Lease reader = this.locks.acquire(this.request.withMode(LockMode.READ));
		withSlowReply(writer::releaseAsync);
		assertBeganWithTheRequest(reader, TTL);
	}

	@Test
	void lockThatAReleaseAcquiresForTheNextCaller() throws Exception {
		Lease first = this.locks.acquire(this.request.withTtl(TTL.multipliedBy(2)));
		CompletableFuture<Lease> next = nextCaller(this.request);
		withSlowReply(CommandKind.RELEASE_AND_ENQUEUE, first::releaseAsync);
		advanceUntil(next::isDone);
		assertBeganWithTheRequest(next.join(), TTL);
	}

	@Test
	void renewalForTheNextCallerOfALocalHandoff() throws Exception {
		Lease first = this.locks.acquire(this.request.withTtl(TTL.dividedBy(2)));
		CompletableFuture<Lease> next = nextCaller(this.request);
		withSlowReply(CommandKind.RENEW, first::releaseAsync);
		advanceUntil(next::isDone);
		assertBeganWithTheRequest(next.join(), TTL);
	}

	@Test
	void requestForMoreTokens() throws Exception {
		Lease lease = this.locks.acquire(this.request);
		this.clock.sleep(Duration.ofSeconds(2));
		withSlowReply(CommandKind.EXTEND, () -> nextCaller(this.request));
		assertBeganWithTheRequest(lease, TTL);
	}

	@Test
	void requestForAnotherTimeSliceOfReaders() throws Exception {
		LockRequest read = this.request.withMode(LockMode.READ);
		Lease lease = this.locks.acquire(read);
		this.clock.sleep(Duration.ofSeconds(2));
		withSlowReply(CommandKind.EXTEND_SHARED, () -> nextCaller(read));
		assertBeganWithTheRequest(lease, TTL);
	}

	@Test
	void acquisitionOfADetachedLock() throws Exception {
		DetachedLock lock = withSlowReply(() -> this.locks.detachedLocks().acquire(stock().withTtl(TTL)));
		assertBeganWithTheRequest(lock.remaining(), TTL);
	}

	/** The store reports the time that is left when the delayed command arrives. */
	@Test
	void renewalAndCheckOfADetachedLock() throws Exception {
		DetachedLocks detached = this.locks.detachedLocks();
		String token = detached.acquire(stock().withTtl(TTL)).token();
		DetachedLock checked = withSlowReply(CommandKind.INSPECT, () -> detached.check(stock(), token)).orElseThrow();
		assertBeganWithTheRequest(checked.remaining(), TTL.minus(DELAY));
		DetachedLock renewed = withSlowReply(CommandKind.INSPECT, () -> detached.renew(stock(), token)).orElseThrow();
		assertBeganWithTheRequest(renewed.remaining(), TTL.minus(DELAY));
	}

	private CompletableFuture<Lease> nextCaller(LockRequest request) {
		CompletableFuture<Lease> next = this.locks
			.acquireAsync(request.withWaitTime(Duration.ofMinutes(1)).withOwner(LockOwner.create("next")));
		this.clock.sleep(Duration.ZERO);
		return next;
	}

	/** Runs an action, and delays the next command that reaches the store. */
	private <T> T withSlowReply(Callable<T> action) throws Exception {
		return withSlowReply(EnumSet.allOf(CommandKind.class), action);
	}

	private <T> T withSlowReply(CommandKind kind, Callable<T> action) throws Exception {
		return withSlowReply(EnumSet.of(kind), action);
	}

	private <T> T withSlowReply(Set<CommandKind> kinds, Callable<T> action) throws Exception {
		this.store.otherwise((kind) -> kinds.contains(kind) ? Fault.holdBack() : Fault.none());
		Future<T> result = onThread(action);
		advanceUntil(() -> !this.store.heldBack().isEmpty());
		this.store.otherwise((kind) -> Fault.none());
		this.clock.jump(DELAY);
		this.store.heldBack().forEach(HeldRequest::deliver);
		advanceUntil(result::isDone);
		this.clock.sleep(Duration.ZERO);
		return result.get();
	}

	private static void assertBeganWithTheRequest(Lease lease, Duration ttl) {
		assertBeganWithTheRequest(lease.remaining(), ttl);
	}

	private static void assertBeganWithTheRequest(Duration remaining, Duration ttl) {
		assertThat(remaining).isBetween(ttl.minusSeconds(1), ttl.minus(DELAY.dividedBy(2)));
	}

	enum Kind {

		EXCLUSIVE((request) -> request), FAIR((request) -> request.withFair(true)),
		READ((request) -> request.withMode(LockMode.READ)), PERMIT((request) -> request.withPermits(2));

		private final UnaryOperator<LockRequest> settings;

		Kind(UnaryOperator<LockRequest> settings) {
			this.settings = settings;
		}

		LockRequest of(LockRequest request) {
			return this.settings.apply(request);
		}

	}

}
