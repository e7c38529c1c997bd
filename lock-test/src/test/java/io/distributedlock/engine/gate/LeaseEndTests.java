package io.distributedlock.engine.gate;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.ResendingStore;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.ForwardingLockStore;
import io.distributedlock.test.HeldRequest;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.InMemoryLockStore;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests when a lease ends, who learns of it, and what remains in the store.
 */
class LeaseEndTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	/** The ttl without the allowance for clock drift. */
	private static final Duration VALIDITY = TTL.minusMillis(92);

	private static final StoreException NO_REPLY = new StoreException("No reply", true, true, null);

	/** Records expire only when a test advances this clock. */
	private final ManualTicker storeClock = new ManualTicker();

	private final InMemoryLockServer records = InMemoryLockServer.builder().ticker(this.storeClock).build();

	private final FaultyLockStore store = this.clock.faulty(this.records.connect("local"));

	private final List<LossReason> losses = new CopyOnWriteArrayList<>();

	private final LockEngine locks = engine((builder) -> builder.store(this.store.store()).listener(new LockListener() {

		@Override
		public void onLost(Lease lease, LockLostException exception, Duration held) {
			LeaseEndTests.this.losses.add(exception.reason());
		}

	}));

	private final LockEngine remote = engine((builder) -> builder.store(this.records.connect("remote")));

	private final LockRequest request = stock().withTtl(TTL).withOwner(LockOwner.create("holder"));

	@Test
	void lockThatIsGrantedAtItsDeadlineIsRemovedAndAcquiredAgain() {
		this.store.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.holdBack());
		this.store.next(CommandKind.ABANDON, Fault.failBefore(NO_REPLY));
		CompletableFuture<Lease> waiting = this.locks.acquireAsync(this.request.withWaitTime(Duration.ofMinutes(1)));
		this.clock.jump(VALIDITY);
		this.store.heldBack().forEach(HeldRequest::deliver);
		advanceUntil(waiting::isDone);
		assertThat(waiting.join().remaining()).isPositive();
		assertThat(this.losses).isEmpty();
	}

	@Test
	void recordOfAnExpiredLeaseIsRemovedWhenItsLastLeaseIsClosed() {
		Lease outer = this.locks.acquire(this.request.withRenew(false));
		Lease inner = this.locks.acquire(this.request.withRenew(false));
		this.clock.sleep(TTL);
		assertThat(inner.release()).isFalse();
		assertThat(isStored()).isTrue();
		assertThat(outer.release()).isFalse();
		assertThat(isStored()).isFalse();
	}

	@Test
	void recordThatExpiresBetweenTwoHoldersIsRemoved() {
		Lease first = this.locks.acquire(this.request);
		this.store.next(CommandKind.EXTEND, Fault.holdBack());
		CompletableFuture<Lease> next = this.locks.acquireAsync(stock().withWaitTime(Duration.ofMinutes(1)));
		first.close();
		this.clock.sleep(Duration.ZERO);
		this.clock.jump(TTL);
		// This caller notices the expiry before the watchdog does.
		this.locks.acquireAsync(stock().withWaitTime(Duration.ofMinutes(1)));
		this.clock.sleep(Duration.ofSeconds(1));
		assertThat(next).isCompleted();
	}

	@Test
	void releaseOfAMissingRecordReportsTheLoss() {
		Lease lease = this.locks.acquire(this.request);
		this.storeClock.advance(TTL);
		assertThat(lease.release()).isFalse();
		this.clock.sleep(Duration.ZERO);
		assertThat(this.losses).containsExactly(LossReason.NOT_OWNER);
	}

	@Test
	void lateCopyOfAnAcquisitionIsRemovedHoweverTheLeaseHasEnded() {
		Resending resending = new Resending(this.records.connect("resending"));
		LockEngine engine = engine((builder) -> builder.store(resending));
		Duration period = Duration.ofMillis(100);
		for (Consumer<Lease> end : List.<Consumer<Lease>>of(Lease::close, this::forceRelease, (lease) -> {
			lease.keep();
			lease.close();
		})) {
			Lease lease = engine.acquire(stock().withKeepFor(period).withOwner(LockOwner.create("holder")));
			end.accept(lease);
			this.storeClock.advance(period);
			this.clock.sleep(period);
			assertThat(resending.executeCopy()).isInstanceOf(AcquireReply.Granted.class);
			this.clock.sleep(Resending.DELAY);
			assertThat(isStored()).isFalse();
		}
	}

	@Test
	void readerIsLostAtMaxHoldAndOneTtlAlthoughAnotherReaderIsRenewed() {
		Lease first = this.locks.acquire(this.request.withMode(LockMode.READ).withMaxHold(TTL));
		Lease second = this.locks.acquire(stock().withTtl(TTL).withMode(LockMode.READ));
		this.clock.sleep(TTL.multipliedBy(2).minusMillis(1));
		assertThat(first.state()).isEqualTo(LeaseState.HELD);
		this.clock.jump(Duration.ofMillis(1));
		assertThat(first.isHeld()).isFalse();
		assertThat(first.state()).isEqualTo(LeaseState.LOST);
		assertThat(second.isHeld()).isTrue();
	}

	@Test
	void forceReleaseEndsAReadLockWhoseDowngradeHasNoReply() {
		Lease writer = this.locks.acquire(this.request);
		Lease reader = this.locks.acquire(this.request.withMode(LockMode.READ));
		this.store.next(CommandKind.DOWNGRADE, Fault.failAfter(NO_REPLY));
		writer.close();
		forceRelease(reader);
		assertThat(reader.isHeld()).isFalse();
		assertThat(this.losses).containsExactly(LossReason.FORCE_RELEASED);
	}

	@Test
	void writerWhoseDowngradeWasNotYetSentLearnsOfAForceRelease() {
		Lease writer = this.locks.acquire(this.request);
		this.locks.acquire(this.request.withMode(LockMode.READ));
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		advanceUntil(() -> !this.store.heldBack().isEmpty());
		CompletionStage<Boolean> released = writer.releaseAsync();
		forceRelease(writer);
		assertThat(released).isCompletedWithValue(false);
	}

	@Test
	void readLockKeepsTheEffectsOfTheRequestsThatHadNoReply() {
		this.store.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.failBefore(NO_REPLY));
		this.store.next(CommandKind.DOWNGRADE, Fault.failBefore(NO_REPLY));
		Lease writer = this.locks.acquire(this.request);
		Lease reader = this.locks.acquire(this.request.withMode(LockMode.READ));
		writer.close();
		this.clock.sleep(Duration.ofSeconds(2));
		assertThat(this.store.count(CommandKind.ABANDON)).as("cleanups of the first acquisition").isOne();
		// A late downgrade could still set the shorter ttl.
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> reader.extend(TTL.multipliedBy(10)));
		assertThat(reader.remaining()).isLessThan(TTL);
	}

	@Test
	void writerThatArrivesDuringADowngradeWaitsForTheReader() {
		Lease writer = this.locks.acquire(this.request);
		Lease reader = this.locks.acquire(this.request.withMode(LockMode.READ));
		this.store.next(CommandKind.DOWNGRADE, Fault.holdBack());
		writer.releaseAsync();
		CompletableFuture<Lease> next = this.locks.acquireAsync(stock().withWaitTime(Duration.ofMinutes(1)));
		this.store.heldBack().forEach(HeldRequest::deliver);
		this.clock.sleep(Duration.ofSeconds(1));
		assertThat(next).isNotDone();
		reader.close();
		this.clock.sleep(Duration.ZERO);
		assertThat(next).isCompleted();
	}

	@Test
	void extensionCountsFromNowAndAcceptsItsLimits() {
		this.clock.sleep(TTL);
		Lease lease = this.locks.acquire(this.request);
		lease.extend(TTL.multipliedBy(2));
		assertThat(lease.remaining()).isBetween(TTL.multipliedBy(2), TTL.multipliedBy(2).plusMillis(100));
		lease.extend(LockSettings.MIN_TTL);
		lease.extend(LockSettings.MAX_DURATION);
		assertThat(lease.remaining()).isGreaterThanOrEqualTo(LockSettings.MAX_DURATION);
	}

	@Test
	void closedOrLostLeaseIsNotExtended() {
		LeaseHandle outer = (LeaseHandle) this.locks.acquire(this.request);
		Lease inner = this.locks.acquire(this.request);
		inner.close();
		assertThatIllegalStateException().isThrownBy(() -> inner.extend(TTL));
		// A nested call is extended after it has begun, so a loss can come in between.
		forceRelease(outer);
		assertThat(outer.lengthen(Duration.ofSeconds(1).toNanos())).failsWithin(Duration.ZERO)
			.withThrowableThat()
			.withCauseInstanceOf(LockLostException.class);
	}

	@Test
	void nestedLeaseGetsItsFullTtlUnlessTheWatchdogRenewsTheLock() {
		Lease renewed = this.locks.acquire(this.request);
		LockRequest fixed = LockRequest.of("fixed").withTtl(TTL).withRenew(false);
		this.locks.acquire(fixed);
		this.locks.acquire(fixed);
		this.clock.sleep(Duration.ofSeconds(1));
		assertThat(this.locks.acquire(this.request).remaining()).isEqualTo(renewed.remaining());
		assertThat(this.store.count(CommandKind.RENEW)).isZero();
		assertThat(this.locks.acquire(fixed).remaining()).isGreaterThanOrEqualTo(TTL);
	}

	/** A downgrade replaces the grant of a hold, and lets the former one expire. */
	@Test
	void leaseStaysHeldAndCanBeExtendedWhileItsGrantIsReplaced() {
		LeaseHandle lease = (LeaseHandle) this.locks.acquire(this.request);
		Grant current = lease.hold.grant;
		lease.hold.grant = new Grant(current.gate, current.attempt(), 1, 0, 1, 1, 0) {

			@Override
			boolean isAlive(long now) {
				lease.hold.grant = current;
				return false;
			}

		};
		assertThat(lease.isHeld()).isTrue();
		Grant former = new Grant(current.gate, current.attempt(), 1, current.deadline(), 1, 1, 0) {

			@Override
			boolean beginTtlCommand() {
				lease.hold.grant = current;
				return super.beginTtlCommand();
			}

		};
		lease.hold.grant = former;
		assertThat(lease.lengthen(TTL.multipliedBy(2).toNanos())).isCompleted();
		assertThat(lease.remaining()).isGreaterThan(TTL);
		assertThat(former.beginTtlCommand()).isTrue();
	}

	@Test
	void engineDoesNotRetainAReleasedAttempt() {
		List<WeakReference<?>> attempts = new CopyOnWriteArrayList<>();
		engine((builder) -> builder.store(new ForwardingLockStore(this.records.connect("forwarding")) {

			@Override
			public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
				attempts.add(new WeakReference<>(command.attempt()));
				return super.release(command);
			}

		})).acquire(stock()).close();
		eventually().until(() -> {
			System.gc();
			return attempts.get(0).refersTo(null);
		});
	}

	private void forceRelease(Lease lease) {
		assertThat(this.remote.forceRelease(key(), null, lease.fencingToken())).isTrue();
		this.clock.sleep(Duration.ZERO);
	}

	private boolean isStored() {
		this.clock.sleep(Duration.ZERO);
		return this.remote.find(key(), null).isPresent();
	}

	/** A store whose client has sent an acquisition on two connections. */
	private static final class Resending extends ForwardingLockStore implements ResendingStore {

		static final Duration DELAY = Duration.ofSeconds(1);

		private AcquireCommand last;

		Resending(InMemoryLockStore delegate) {
			super(delegate);
		}

		@Override
		public CompletionStage<AcquireReply> acquireOrEnqueue(AcquireCommand command) {
			this.last = command;
			return super.acquireOrEnqueue(command);
		}

		@Override
		public long pendingCopyNanos(LockKey key) {
			return DELAY.toNanos();
		}

		AcquireReply executeCopy() {
			return acquire(this.last).toCompletableFuture().join();
		}

	}

}
