package io.distributedlock.store.jdbc.row;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the decisions on a lock's row in virtual time.
 */
class RowDecisionTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private static final Duration TICK = Duration.ofNanos(1000);

	private static final int TOKENS = 4;

	private static final Share TWO_PERMITS = new Share.Permits(2);

	private final SimulatedTable table = new SimulatedTable();

	private final Caller first = new Caller("one");

	private final Caller second = new Caller("two");

	private final Caller third = new Caller("three");

	/** Another attempt of the first instance. */
	private final Caller successor = new Caller("one");

	@Test
	void lockIsHeldForExactlyItsTtl() {
		assertThat(this.first.acquire()).isEqualTo(new Granted(this.table.now, TOKENS));
		assertThat(this.successor.acquire()).isEqualTo(new Refused("one", TTL, false, false));
		assertThat(this.table.writes).isOne();
		assertFreeAfter(TTL);
	}

	@Test
	void ttlIsRoundedUp() {
		this.first.exclusive((lock) -> lock.acquire(this.first.attempt, TTL.plusNanos(1), 1, false));
		assertFreeAfter(TTL.plus(TICK));
	}

	@Test
	void repeatedAcquisitionRestartsTheTtlAndReturnsOnlyItsOwnTokens() {
		AcquireReply granted = this.first.acquire();
		this.table.advance(TTL.minus(TICK));
		AcquireReply repeated = this.first.exclusive((lock) -> lock.acquire(this.first.attempt, TTL, 100, false));
		assertThat(repeated).isEqualTo(granted);
		assertFreeAfter(TTL);
	}

	@Test
	void renewalRestartsTheTtl() {
		this.first.acquire();
		this.table.advance(TTL.minus(TICK));
		assertThat(this.first.renew(TTL)).isEqualTo(RenewReply.RENEWED);
		assertFreeAfter(TTL);
	}

	@Test
	void lateRenewalNeverShortensTheTtl() {
		this.first.acquire();
		this.first.renew(TICK);
		// Each write changes the expiry, by which a conditional write detects it.
		assertFreeAfter(TTL.plus(TICK));
	}

	@Test
	void extensionRestartsTheTtlAndReturnsFurtherTokens() {
		long token = token(this.first.acquire());
		this.table.advance(TICK.multipliedBy(2));
		assertThat(this.first.extend()).isEqualTo(new ExtendReply.Extended(token + TOKENS, TOKENS));
		assertFreeAfter(TTL);
	}

	@Test
	void tokensIncreaseWhenTheClockIsSetBack() {
		long token = token(this.first.acquire());
		this.table.advance(Duration.ofSeconds(-5));
		assertThat(this.first.exchange(this.successor)).isEqualTo(new ReleaseReply.Succeeded(token + TOKENS, TOKENS));
		this.successor.release(Duration.ZERO);
		assertThat(token(this.second.acquire())).isEqualTo(token + 2 * TOKENS);
	}

	@Test
	void onlyTheHolderRenewsExtendsOrReleases() {
		assertNotOwner(this.first);
		reserveForSecond();
		assertNotOwner(this.second);
		this.second.acquire();
		assertNotOwner(this.first);
		this.first.abandon();
		assertFreeAfter(TTL);
		assertNotOwner(this.second);
	}

	@Test
	void holderOfAnExpiredLockOwnsNothing() {
		this.first.acquire();
		this.table.advance(TTL);
		assertNotOwner(this.first);
	}

	@Test
	void releaseFreesTheLock() {
		this.first.acquire();
		assertThat(this.first.release(Duration.ZERO)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(this.table.stored.expiresAt()).isEqualTo(this.table.now);
		assertThat(this.second.acquire()).isInstanceOf(Granted.class);
	}

	@Test
	void keptKeyExcludesAllCallersForExactlyItsPeriod() {
		Duration period = TTL.dividedBy(2);
		this.first.acquire();
		assertThat(this.first.release(period)).isEqualTo(new ReleaseReply.Released(false));
		this.first.abandon();
		assertThat(this.first.acquire()).isEqualTo(new Refused(null, period, false, true));
		assertFreeAfter(period);
	}

	@Test
	void releaseReservesTheLockForTheFirstWaiter() {
		this.first.acquire();
		assertThat(this.second.enqueue()).isEqualTo(new Refused("one", TTL, true, false));
		this.third.enqueue();
		assertThat(this.first.extend()).isInstanceOf(ExtendReply.Yield.class);
		assertThat(this.first.release(Duration.ZERO)).isEqualTo(new ReleaseReply.Released(true));
		assertThat(this.table.signals).containsExactly(this.first.signal(Signal.WAITED),
				this.second.signal(Signal.RESERVED));
		assertThat(this.third.acquire()).isEqualTo(new Refused("two", SimulatedTable.RESERVATION, false, false));
		assertThat(this.second.acquire()).isInstanceOf(Granted.class);
		assertThat(this.table.entries).extracting(Claim::instance).containsExactly("three");
	}

	@Test
	void expiredWaiterGetsNoReservationAndEndsNoTimeSlice() {
		this.first.acquire();
		this.second.enqueue();
		this.first.renew(TTL.multipliedBy(10));
		this.table.advance(SimulatedTable.ENTRY_TTL);
		assertThat(this.first.extend()).isInstanceOf(ExtendReply.Extended.class);
		this.second.enqueue();
		this.table.advance(SimulatedTable.ENTRY_TTL);
		assertThat(this.first.release(Duration.ZERO)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(this.table.entries).isEmpty();
	}

	@Test
	void waiterThatAcquiresAnExpiredLockLeavesTheQueue() {
		this.first.acquire();
		this.second.enqueue();
		assertFreeAfter(TTL);
		this.table.advance(TTL.minus(TICK));
		this.second.enqueue();
		this.table.advance(TICK);
		assertThat(this.second.enqueue()).isInstanceOf(Granted.class);
		assertThat(this.table.entries).isEmpty();
	}

	@Test
	void instanceWithoutSignalsIsNotQueued() {
		this.first.acquire();
		this.second.enqueue();
		this.table.subscribed = false;
		assertThat(this.third.enqueue()).isEqualTo(new Refused("one", TTL, false, false));
		assertThat(this.first.exchange(this.successor)).isEqualTo(new ReleaseReply.Queued(false));
		assertThat(this.table.entries).isEmpty();
	}

	@Test
	void exchangeIgnoresTheEntryOfItsOwnInstanceAndCanBeRepeated() {
		this.first.acquire();
		this.successor.enqueue();
		assertThat(this.table.signals).isEmpty();
		ReleaseReply reply = this.first.exchange(this.successor);
		assertThat(reply).isInstanceOf(ReleaseReply.Succeeded.class);
		assertThat(this.first.exchange(this.successor)).isEqualTo(reply);
		assertThat(this.first.exchange(new Caller("one"))).isInstanceOf(ReleaseReply.NotOwner.class);
	}

	@Test
	void exchangeQueuesTheSuccessorBehindAWaiterAndCanBeRepeated() {
		this.first.acquire();
		this.second.enqueue();
		assertThat(this.first.exchange(this.successor)).isEqualTo(new ReleaseReply.Queued(true));
		this.second.acquire();
		this.second.renew(TTL.multipliedBy(10));
		for (int i = 0; i < 2; i++) {
			this.table.advance(SimulatedTable.ENTRY_TTL.minus(TICK));
			assertThat(this.first.exchange(this.successor)).isEqualTo(new ReleaseReply.Queued(true));
		}
		assertThat(this.first.exchange(new Caller("one"))).isInstanceOf(ReleaseReply.NotOwner.class);
		this.second.release(Duration.ZERO);
		assertThat(this.first.exchange(this.successor)).isInstanceOf(ReleaseReply.Succeeded.class);
	}

	@Test
	void abandonedAttemptLosesItsLockReservationAndQueueEntry() {
		reserveForSecond();
		this.third.enqueue();
		this.successor.enqueue();
		this.third.abandon();
		this.second.abandon();
		assertThat(this.second.acquire()).isInstanceOf(Refused.class);
		assertThat(this.successor.acquire()).isInstanceOf(Granted.class);
		this.successor.abandon();
		assertThat(this.second.acquire()).isInstanceOf(Granted.class);
	}

	@Test
	void abandonedAttemptWritesARowWithWhichItsLateInsertConflicts() {
		for (boolean shared : List.of(false, true)) {
			this.table.stored = null;
			this.table.writes = 0;
			for (int i = 0; i < 2; i++) {
				(shared ? (Runnable) this.first::abandonShare : (Runnable) this.first::abandon).run();
			}
			assertThat(this.table.writes).isOne();
			assertThat(this.table.stored.expiresAt()).isEqualTo(this.table.now);
		}
	}

	@Test
	void readersExcludeAWriterUntilTheLastOneExpires() {
		long token = token(this.first.share(Share.READERS, false));
		assertThat(token).isPositive();
		this.table.advance(TTL.dividedBy(2));
		assertThat(this.second.share(Share.READERS, false)).isEqualTo(new Granted(token, 1));
		assertThat(this.third.share(TWO_PERMITS, false)).isEqualTo(new Refused("two", TTL, false, false));
		assertThat(this.table.stored.expiresAt()).isEqualTo(this.table.now + TTL.toNanos() / 1000);
		assertFreeAfter(TTL);
		assertThat(this.first.share(Share.READERS, false)).isInstanceOf(Refused.class);
		assertThat(this.first.share(Share.READERS, true)).isInstanceOf(Refused.class);
	}

	@Test
	void queuedWriterWaitsForTheLastReaderAndPrecedesNewOnes() {
		this.first.share(Share.READERS, false);
		this.successor.share(Share.READERS, false);
		assertThat(this.first.extendShare()).isInstanceOf(ExtendReply.Extended.class);
		this.second.enqueue();
		assertThat(this.first.extendShare()).isInstanceOf(ExtendReply.Yield.class);
		assertThat(this.third.share(Share.READERS, false)).isInstanceOf(Refused.class);
		assertThat(this.first.releaseShare(Duration.ZERO)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(this.second.enqueue()).isInstanceOf(Refused.class);
		assertThat(this.successor.releaseShare(Duration.ZERO)).isEqualTo(new ReleaseReply.Released(true));
		assertThat(this.second.enqueue()).isInstanceOf(Granted.class);
	}

	@Test
	void semaphoreAdmitsItsLimitWithIncreasingTokens() {
		long token = token(this.first.share(TWO_PERMITS, false));
		assertThat(this.second.share(TWO_PERMITS, true)).isEqualTo(new Granted(token + 1, 1));
		assertThat(this.first.share(TWO_PERMITS, false)).isEqualTo(new Granted(token, 1));
		assertThat(this.table.signals).isEmpty();
		assertThat(this.successor.share(TWO_PERMITS, false)).isEqualTo(new Refused("two", TTL, false, false));
		assertThat(this.third.share(TWO_PERMITS, true)).isEqualTo(new Refused("two", TTL, true, false));
		this.first.abandonShare();
		assertThat(this.table.signals).containsExactly(this.third.signal(Signal.RESERVED));
		assertOwnsNoShare(this.third);
		assertOwnsNoShare(this.first);
		assertThat(this.third.share(TWO_PERMITS, true)).isEqualTo(new Granted(token + 2, 1));
		this.successor.share(TWO_PERMITS, true);
		this.successor.abandonShare();
		this.second.releaseShare(Duration.ZERO);
		this.third.releaseShare(Duration.ZERO);
		assertThat(this.table.stored.state()).isEqualTo("F");
		assertThat(this.table.entries).isEmpty();
	}

	@Test
	void renewedShareLastsForItsLongestTtl() {
		this.first.share(TWO_PERMITS, false);
		this.table.advance(TTL.dividedBy(2));
		this.first.extendShare();
		this.table.advance(TTL.minus(TICK));
		for (Duration ttl : List.of(TTL, TICK)) {
			RenewReply reply = this.first.shared((lock) -> lock.renew(this.first.attempt, ttl));
			assertThat(reply).isEqualTo(RenewReply.RENEWED);
		}
		assertFreeAfter(TTL);
		assertOwnsNoShare(this.first);
	}

	@Test
	void keptPermitOccupiesItsPlace() {
		this.first.share(new Share.Permits(1), false);
		assertThat(this.first.releaseShare(TTL.multipliedBy(2))).isEqualTo(new ReleaseReply.Released(false));
		this.first.abandonShare();
		assertThat(this.first.share(new Share.Permits(1), false))
			.isEqualTo(new Refused(null, TTL.multipliedBy(2), false, false));
		assertFreeAfter(TTL.multipliedBy(2));
	}

	@Test
	void sharesThatTheRowDoesNotAnnounceHaveEnded() {
		this.first.acquire();
		this.second.fair();
		this.table.entries
			.add(new Claim(Claim.Kind.READERS, Claim.State.HELD, "three", this.third.attempt, 0, 1, 1, Long.MAX_VALUE));
		assertOwnsNoShare(this.third);
	}

	@Test
	void onlyTheWriterDowngradesAndThenAdmitsReaders() {
		long token = token(this.first.acquire()) + TOKENS - 1;
		this.second.share(Share.READERS, true);
		assertThat(this.third.downgrade(this.third)).isInstanceOf(DowngradeReply.NotOwner.class);
		assertThat(this.first.downgrade(this.successor)).isEqualTo(new DowngradeReply.Downgraded(token));
		assertThat(this.table.signals).contains(this.second.signal(Signal.RESERVED));
		assertNotOwner(this.first);
		this.table.advance(TTL.minus(TICK));
		assertThat(this.first.downgrade(this.successor)).isEqualTo(new DowngradeReply.Downgraded(token));
		assertFreeAfter(TTL);
	}

	@Test
	void fairLockHasOneHolderAndPassesInOrder() {
		List<AcquireReply> replies = this.first.fair(this.successor);
		long token = token(replies.get(0));
		assertThat(replies.get(1)).isEqualTo(new Refused("one", TTL, true, false));
		assertThat(this.first.fair()).containsExactly(new Granted(token, 1));
		assertThat(this.table.signals).isEmpty();
		assertThat(this.second.fair()).singleElement().isInstanceOf(Refused.class);
		assertThat(this.second.releaseFair()).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(this.first.releaseFair())
			.isEqualTo(new ReleaseReply.Passed(AttemptId.parse(this.successor.attempt), token + 1));
		assertThat(this.successor.releaseFair()).isEqualTo(new ReleaseReply.Released(true));
		assertThat(this.second.fair()).containsExactly(new Granted(token + 2, 1));
		assertThat(this.second.releaseFair()).isEqualTo(new ReleaseReply.Released(false));
	}

	@Test
	void fairReleaseGrantsNothingToACallerThatIsNotFair() {
		this.first.fair();
		this.successor.enqueue();
		assertThat(this.first.releaseFair()).isEqualTo(new ReleaseReply.Released(true));
	}

	@Test
	void fairCallerWithoutSignalsGetsOnlyAFreeLockWithoutWaiters() {
		this.first.acquire();
		this.table.subscribed = false;
		assertThat(this.third.fair()).containsExactly(new Refused("one", TTL, false, false));
		this.table.subscribed = true;
		this.second.enqueue();
		this.table.subscribed = false;
		this.table.advance(TTL);
		assertThat(this.third.fair()).containsExactly(new Refused(null, Duration.ZERO, false, false));
		this.table.advance(SimulatedTable.ENTRY_TTL);
		assertThat(this.third.fair()).singleElement().isInstanceOf(Granted.class);
	}

	@Test
	void readersBehindAnAbandonedWriterAreAdmitted() {
		this.first.share(Share.READERS, false);
		this.second.enqueue();
		this.third.share(Share.READERS, true);
		this.second.abandon();
		assertThat(this.table.signals).containsExactly(this.third.signal(Signal.RESERVED));
	}

	@Test
	void secondReaderThatExpiresNoLaterDoesNotChangeTheRow() {
		this.first.share(Share.READERS, false);
		LockRow row = this.table.stored;
		this.second.share(Share.READERS, false);
		assertThat(this.table.stored).isSameAs(row);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void waiterIsSignalledWhenALaterCallerFindsTheLockExpired(boolean fair) {
		this.first.acquire();
		this.second.enqueue();
		this.table.advance(TTL);
		assertThat(fair ? this.third.fair().get(0) : this.third.share(TWO_PERMITS, true)).isInstanceOf(Refused.class);
		assertThat(this.table.signals).contains(this.second.signal(Signal.RESERVED));
	}

	@Test
	void forceReleaseEndsOnlyTheLeaseWithItsToken() {
		for (int offset : List.of(0, TOKENS - 1)) {
			long token = token(this.first.acquire());
			assertThat(forceRelease(token - 1)).isFalse();
			assertThat(forceRelease(token + TOKENS)).isFalse();
			assertThat(forceRelease(token + offset)).isTrue();
			assertNotOwner(this.first);
		}
		long token = token(this.second.share(new Share.Permits(1), false));
		this.third.share(new Share.Permits(1), true);
		assertThat(forceRelease(token + 1)).isFalse();
		assertThat(forceRelease(token)).isTrue();
		assertOwnsNoShare(this.second);
		assertThat(this.table.signals).containsExactly(this.first.signal(Signal.REVOKED),
				this.first.signal(Signal.REVOKED), this.second.signal(Signal.REVOKED),
				this.third.signal(Signal.RESERVED));
	}

	@Test
	void clearingAKeptKeyEndsOnlyThatPeriod() {
		this.first.acquire();
		this.first.release(TTL);
		String period = this.table.run("operator", LockRow::period);
		assertThat(clear(period)).isTrue();
		assertThat(this.second.acquire()).isInstanceOf(Granted.class);
		assertThat(clear(period)).isFalse();
		this.second.release(TTL);
		assertThat(clear(period)).isFalse();
		assertFreeAfter(TTL);
	}

	private boolean forceRelease(long token) {
		return this.table.run("operator", (row) -> new ForcedRelease(row).release(token));
	}

	private boolean clear(String period) {
		return this.table.run("operator", (row) -> new ForcedRelease(row).clear(period));
	}

	private void reserveForSecond() {
		this.first.acquire();
		this.second.enqueue();
		this.first.release(Duration.ZERO);
	}

	private void assertFreeAfter(Duration time) {
		Caller newcomer = new Caller("newcomer");
		this.table.advance(time.minus(TICK));
		assertThat(newcomer.acquire()).isInstanceOfSatisfying(Refused.class,
				(refused) -> assertThat(refused.freeIn()).isEqualTo(TICK));
		this.table.advance(TICK);
		assertThat(newcomer.acquire()).isInstanceOf(Granted.class);
	}

	private void assertNotOwner(Caller caller) {
		assertThat(caller.renew(TTL)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(caller.extend()).isInstanceOf(ExtendReply.NotOwner.class);
		assertThat(caller.release(Duration.ZERO)).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(caller.exchange(new Caller(caller.instance))).isInstanceOf(ReleaseReply.NotOwner.class);
	}

	private static void assertOwnsNoShare(Caller caller) {
		RenewReply renewal = caller.shared((lock) -> lock.renew(caller.attempt, TTL));
		assertThat(renewal).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(caller.extendShare()).isInstanceOf(ExtendReply.NotOwner.class);
		assertThat(caller.releaseShare(Duration.ZERO)).isInstanceOf(ReleaseReply.NotOwner.class);
	}

	private static long token(AcquireReply reply) {
		return ((Granted) reply).firstToken();
	}

	/** One attempt of an instance. */
	private final class Caller {

		private final String attempt = AttemptId.random().toString();

		private final String instance;

		Caller(String instance) {
			this.instance = instance;
		}

		AcquireReply acquire() {
			return exclusive((lock) -> lock.acquire(this.attempt, TTL, TOKENS, false));
		}

		AcquireReply enqueue() {
			return exclusive((lock) -> lock.acquire(this.attempt, TTL, TOKENS, true));
		}

		RenewReply renew(Duration ttl) {
			return exclusive((lock) -> lock.renew(this.attempt, ttl));
		}

		ExtendReply extend() {
			return exclusive((lock) -> lock.extend(this.attempt, TTL, TOKENS));
		}

		ReleaseReply release(Duration keepFor) {
			return exclusive((lock) -> lock.release(this.attempt, keepFor));
		}

		ReleaseReply exchange(Caller next) {
			return exclusive((lock) -> lock.releaseAndEnqueue(this.attempt,
					new Successor(AttemptId.parse(next.attempt), TTL, TOKENS)));
		}

		void abandon() {
			exclusive((lock) -> {
				lock.abandon(this.attempt);
				return null;
			});
		}

		AcquireReply share(Share share, boolean queue) {
			return shared((lock) -> lock.acquire(this.attempt, share, TTL, queue));
		}

		ExtendReply extendShare() {
			return shared((lock) -> lock.extend(this.attempt, TTL));
		}

		ReleaseReply releaseShare(Duration keepFor) {
			return shared((lock) -> lock.release(this.attempt, keepFor));
		}

		DowngradeReply downgrade(Caller reader) {
			return shared((lock) -> lock.downgrade(this.attempt, reader.attempt, TTL));
		}

		void abandonShare() {
			shared((lock) -> {
				lock.abandon(this.attempt);
				return null;
			});
		}

		List<AcquireReply> fair(Caller... others) {
			List<AcquireCommand> commands = Stream.concat(Stream.of(this), Stream.of(others))
				.map((each) -> new AcquireCommand(LockKey.of("stock"), AttemptId.parse(each.attempt), TTL, 1, false,
						TTL))
				.toList();
			return run((row) -> new StrictOrderCommands(row).acquire(commands));
		}

		ReleaseReply releaseFair() {
			return run((row) -> new StrictOrderCommands(row).release(this.attempt, TTL));
		}

		Signal signal(char kind) {
			return new Signal(kind, this.instance, this.attempt, "stock");
		}

		<R> R exclusive(Function<ExclusiveCommands, R> command) {
			return run(command.compose(ExclusiveCommands::new));
		}

		<R> R shared(Function<SharedCommands, R> command) {
			return run(command.compose(SharedCommands::new));
		}

		private <R> R run(Function<LockRow, R> command) {
			return RowDecisionTests.this.table.run(this.instance, command);
		}

	}

}
