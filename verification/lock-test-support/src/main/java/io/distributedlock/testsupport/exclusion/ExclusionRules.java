package io.distributedlock.testsupport.exclusion;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.test.contract.Commands;
import io.distributedlock.testsupport.AbstractStoreFixture;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

/**
 * The rules of exclusion for a store that reads, decides in the client, and then writes.
 * Each test repeats its scenario for all commands and kinds of lock.
 *
 * @param <S> the type of the store
 */
public abstract class ExclusionRules<S extends SharedLockStore & SignallingLockStore> extends StoreBench<S> {

	private static final Duration SHORT_TTL = Duration.ofMillis(100);

	@Test
	protected void holderExcludesAllOthersUntilItsRelease() {
		for (Kind kind : Kind.basic()) {
			for (Kind other : Kind.basic()) {
				Caller holder = caller("one", newKey(), kind).acquired();
				Caller rival = caller("two", holder.key(), other);
				if (kind == Kind.READ && other == Kind.READ) {
					Assertions.assertThat(rival.acquired().firstToken()).isGreaterThanOrEqualTo(holder.firstToken());
					assertHolds(holder.acquired());
					continue;
				}
				assertRejected(rival, Command.ACQUIRE, Command.ENQUEUE, Command.RENEW, Command.RELEASE);
				holder.released();
				assertRejected(holder, Command.RENEW);
				Assertions.assertThat(rival.acquired().firstToken()).isGreaterThan(holder.lastToken());
			}
		}
	}

	@Test
	protected void holderExcludesOtherCallersOfItsInstance() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.FAIR, Kind.PERMIT)) {
			for (Kind other : Kind.basic()) {
				Caller holder = caller("one", newKey(true), kind).acquired();
				assertRejected(caller("one", holder.key(), other), Command.ACQUIRE, Command.EXTEND, Command.ABANDON);
				assertHolds(holder);
			}
		}
	}

	@Test
	protected void semaphoreAdmitsAsManyHoldersAsItHasPermits() {
		Caller reader = caller("one", newKey(), Kind.READ).acquired();
		assertRejected(caller("two", reader.key(), Kind.ONE_OF_TWO), Command.ACQUIRE);
		Caller first = caller("one", newKey(), Kind.ONE_OF_TWO).acquired();
		assertRejected(caller("two", first.key(), Kind.READ), Command.ACQUIRE);
		Caller second = caller("two", first.key(), Kind.ONE_OF_TWO).acquired();
		assertRejected(caller("one", first.key(), Kind.ONE_OF_TWO), Command.ACQUIRE);
		Caller third = caller("one", first.key(), Kind.ONE_OF_TWO).queued();
		Caller fourth = caller("two", first.key(), Kind.ONE_OF_TWO).queued();
		first.released();
		assertRejected(fourth, Command.ENQUEUE);
		assertHolds(third.acquired());
		assertHolds(second);
		Assertions.assertThat(second.firstToken()).isStrictlyBetween(first.firstToken(), third.firstToken());
	}

	@Test
	protected void writerWaitsForTheLastReader() {
		Caller first = caller("one", newKey(), Kind.READ).acquired();
		Caller second = caller("two", first.key(), Kind.READ).acquired();
		Caller writer = caller("two", first.key(), Kind.EXCLUSIVE).queued();
		assertRejected(second, Command.EXTEND);
		first.released();
		assertRejected(writer, Command.ENQUEUE);
		assertHolds(second);
		second.released();
		writer.acquired().released();
		Assertions.assertThat(caller("one", first.key(), Kind.READ).acquired().firstToken())
			.isGreaterThanOrEqualTo(writer.lastToken());
	}

	@Test
	protected void reservationBelongsToTheFirstWaiterAndIsNotYetALock() {
		for (Kind kind : Kind.basic()) {
			for (Kind holderKind : List.of(Kind.EXCLUSIVE, Kind.FAIR)) {
				Caller holder = caller("one", newKey(), holderKind).acquired();
				Caller first = caller("two", holder.key(), kind).queued();
				assertRejected(holder, Command.EXTEND, Command.HAND_OVER, Command.RENEW);
				assertRejected(caller("one", holder.key(), Kind.PERMIT), Command.ACQUIRE);
				assertRejected(holder, Command.ENQUEUE);
				assertRejected(first, Command.RENEW, Command.EXTEND);
				Assertions.assertThat(first.acquired().firstToken()).isGreaterThan(holder.lastToken());
				assertHolds(first);
			}
		}
	}

	@Test
	protected void keptKeyExcludesAllCallers() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.PERMIT)) {
			Caller holder = caller("one", newKey(), kind).acquired();
			assertSucceeds(holder, Command.KEEP);
			assertRejected(holder, Command.RENEW, Command.ACQUIRE, Command.ABANDON);
			Kind.basic().forEach((other) -> assertRejected(caller("two", holder.key(), other), Command.ACQUIRE));
		}
	}

	@Test
	protected void tokensIncreaseWithEachExtensionAndHandOver() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.FAIR)) {
			Caller holder = new Step(kind, Command.HAND_OVER, false).holder(instance("one"), newKey(), TTL);
			long first = holder.firstToken();
			Assertions.assertThat(holder.acquired().firstToken()).as("a repeated acquisition").isEqualTo(first);
			for (Command command : List.of(Command.HAND_OVER, Command.EXTEND, Command.EXTEND)) {
				long last = holder.lastToken();
				assertSucceeds(holder, command);
				Assertions.assertThat(holder.firstToken()).isGreaterThan(last);
			}
			Caller next = caller("two", holder.released().key(), kind).acquired();
			Assertions.assertThat(next.firstToken()).isGreaterThan(holder.lastToken());
		}
	}

	@Test
	protected void forcedReleaseEndsOnlyTheLockWithItsToken() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.PERMIT)) {
			Caller holder = caller("one", newKey(), kind).acquired();
			for (long token : List.of(holder.firstToken() - 1, holder.lastToken() + 1)) {
				Assertions.assertThat(isConfirmed(forceRelease(holder.key(), token))).isFalse();
			}
			assertHolds(holder);
			Assertions.assertThat(isConfirmed(forceRelease(holder.key(), holder.lastToken()))).isTrue();
			assertRejected(holder, Command.RENEW);
		}
	}

	@Test
	protected void lockExpiresAfterItsTtlUnlessItIsRenewed() {
		List<Caller> renewed = Stream.of(Kind.EXCLUSIVE, Kind.PERMIT).map(this::renewedInTime).toList();
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.PERMIT)) {
			long start = System.nanoTime();
			Caller holder = caller("one", newKey(), kind).withTtl(SHORT_TTL).acquired();
			awaitCondition(() -> isFree(holder.key()));
			Assertions.assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(SHORT_TTL);
			assertRejected(holder, Command.RENEW, Command.EXTEND);
		}
		renewed.forEach(this::assertHolds);
	}

	/** A pause of the machine can let the short ttl elapse before the renewal. */
	private Caller renewedInTime(Kind kind) {
		return Stream.generate(() -> caller("one", newKey(), kind).withTtl(SHORT_TTL).acquired().withTtl(TTL))
			.limit(10)
			.filter((holder) -> isConfirmed(holder.send(Command.RENEW)))
			.findFirst()
			.orElseThrow();
	}

	@Test
	protected void closedStoreLeavesItsLocksInPlace() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.PERMIT)) {
			Caller holder = caller("closed-" + kind, newKey(), kind).acquired();
			holder.store().close();
			// A store may end its session in the background.
			Commands.sleep(Duration.ofMillis(30));
			Assertions.assertThat(isFree(holder.key())).isFalse();
		}
	}

	@Test
	protected void delayedAcquisitionLosesToAFasterRival() {
		for (boolean used : List.of(false, true)) {
			for (Kind kind : Kind.basic()) {
				for (Kind other : List.of(Kind.EXCLUSIVE, Kind.PERMIT)) {
					Caller slow = caller("one", newKey(used), kind);
					Caller rival = caller("two", slow.key(), other);
					Assertions.assertThat(succeedsAfter(slow, Command.ACQUIRE, rival::acquired)).isFalse();
					assertHolds(rival);
				}
			}
		}
	}

	@Test
	protected void delayedAcquisitionOfAPermitOverwritesNoOtherPermit() {
		Caller first = caller("two", newKey(), Kind.ONE_OF_TWO).acquired();
		Caller second = caller("two", first.key(), Kind.ONE_OF_TWO);
		Caller slow = caller("one", first.key(), Kind.ONE_OF_TWO);
		Assertions.assertThat(succeedsAfter(slow, Command.ACQUIRE, second::acquired)).isFalse();
		assertHolds(second);
		// The record is deleted and created again, so its version may be the same.
		Caller former = caller("two", newKey(), Kind.ONE_OF_TWO).acquired();
		Caller next = caller("two", former.key(), Kind.ONE_OF_TWO);
		Assertions.assertThat(succeedsAfter(caller("one", former.key(), Kind.ONE_OF_TWO), Command.ACQUIRE, () -> {
			former.released();
			next.acquired();
		})).isTrue();
		assertHolds(next);
	}

	@Test
	protected void delayedReleaseOfAPermitRemovesNoOtherPermit() {
		Caller first = caller("one", newKey(), Kind.ONE_OF_TWO).acquired();
		Caller second = caller("two", first.key(), Kind.ONE_OF_TWO);
		Assertions.assertThat(succeedsAfter(first, Command.RELEASE, second::acquired)).isTrue();
		assertHolds(second);
	}

	@Test
	protected void delayedWriteOfAWaiterDoesNotReplaceTheNextHolder() {
		for (Kind kind : Kind.basic()) {
			Caller holder = caller("two", newKey(), Kind.EXCLUSIVE).acquired();
			Caller next = caller("two", holder.key(), Kind.EXCLUSIVE);
			Caller waiter = caller("one", holder.key(), kind);
			if (kind == Kind.EXCLUSIVE) {
				// A repeated request reads first, so its first write joins the queue.
				assertRejected(waiter, Command.ACQUIRE);
			}
			Assertions.assertThat(succeedsAfter(waiter, Command.ENQUEUE, () -> {
				holder.released();
				next.acquired();
			})).isFalse();
			next.released();
			Caller rival = caller("two", holder.key(), Kind.EXCLUSIVE);
			Assertions.assertThat(succeedsAfter(waiter, Command.ENQUEUE, () -> takeOver(rival))).isFalse();
			assertHolds(rival);
		}
	}

	@Test
	protected void delayedForcedReleaseDoesNotEndTheNextLock() {
		assertForcedReleaseLosesTheRace(Kind.EXCLUSIVE, 0);
		assertForcedReleaseLosesTheRace(Kind.PERMIT, 0);
	}

	protected final void assertForcedReleaseLosesTheRace(Kind kind, int earlierWrites) {
		Caller holder = caller("one", newKey(), kind).acquired();
		Caller next = caller("two", holder.key(), kind);
		Supplier<CompletableFuture<Boolean>> command = () -> forceRelease(holder.key(), holder.firstToken());
		CompletableFuture<Boolean> reply = race(holder.key(), earlierWrites, command, () -> {
			holder.released();
			next.acquired();
		}).orElseThrow();
		Assertions.assertThat(AbstractStoreFixture.get(reply)).isFalse();
		assertHolds(next);
	}

	@Test
	protected void formerHolderCannotUseOrEndTheNextLock() {
		assertFormerHolderIsPowerless(TTL, (step) -> !step.longer() || step.command() != Command.HAND_OVER, false);
	}

	@Test
	protected void formerHolderCannotPassTheNextLockToAWaiter() {
		Set<Command> passing = Set.of(Command.HAND_OVER, Command.RELEASE, Command.ABANDON);
		assertFormerHolderIsPowerless(TTL, (step) -> !step.longer() && passing.contains(step.command()), true);
	}

	/** Another instance takes the lock before each command, and before its write. */
	protected final void assertFormerHolderIsPowerless(Duration ttl, Predicate<Step> selected, boolean withWaiter) {
		for (Step step : Stream.concat(Step.prolonging().stream(), Step.ending().stream()).filter(selected).toList()) {
			Caller holder = holder(step, ttl, withWaiter);
			Caller rival = caller("two", holder.key(), Kind.EXCLUSIVE);
			// Without a write, the command has ended before the rival could act.
			race(holder.key(), 0, () -> holder.send(step.command()), () -> takeOver(rival)).ifPresent((reply) -> {
				Assertions.assertThat(isConfirmed(reply)).as("delayed %s", step).isFalse();
				assertHolds(rival);
			});
			Caller former = holder(step, ttl, withWaiter);
			Caller next = takeOver(caller("two", former.key(), Kind.EXCLUSIVE));
			Assertions.assertThat(isConfirmed(former.send(step.command()))).as("%s", step).isFalse();
			assertHolds(next);
		}
	}

	private Caller holder(Step step, Duration ttl, boolean withWaiter) {
		Caller holder = step.holder(instance("one"), newKey(), ttl);
		if (withWaiter) {
			caller("three", holder.key(), Kind.EXCLUSIVE).queued();
			// The renewal shows the holder that its record has changed.
			assertHolds(holder);
		}
		return holder;
	}

	@Test
	protected void lostLockDoesNotReturnWhenTheKeyIsFreeOrSharedAgain() {
		for (Command command : List.of(Command.RENEW, Command.EXTEND)) {
			for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.READ)) {
				Caller holder = caller("one", newKey(), kind).acquired();
				removeSilently(holder.key());
				assertRejected(holder, command);
			}
			for (String instance : List.of("one", "two")) {
				for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.READ)) {
					Caller former = caller("one", newKey(), kind).acquired();
					takeOver(caller(instance, former.key(), kind));
					assertRejected(former, command);
				}
			}
		}
	}

	protected final Caller takeOver(Caller rival) {
		removeSilently(rival.key());
		return rival.acquired();
	}

	@Test
	protected void deadlineOfAnAcquisitionCountsFromItsRequest() {
		for (Kind kind : Kind.basic()) {
			for (boolean used : List.of(false, true)) {
				Assertions.assertThat(setsDeadline(caller("one", newKey(used), kind), Command.ACQUIRE)).isTrue();
			}
			Caller holder = caller("two", newKey(), Kind.PERMIT).acquired();
			Caller waiter = caller("one", holder.key(), kind).queued();
			holder.released();
			Assertions.assertThat(setsDeadline(waiter, Command.ENQUEUE)).isTrue();
		}
	}

	@Test
	protected void newDeadlineOfAHolderCountsFromItsRequest() {
		assertHolderSetsDeadlines(TTL);
	}

	protected final void assertHolderSetsDeadlines(Duration ttl) {
		for (Step step : Step.prolonging()) {
			boolean mayYield = step.longer() && step.command() == Command.EXTEND && !step.kind().isShared();
			Caller holder = step.holder(instance("one"), newKey(), ttl);
			Assertions.assertThat(setsDeadline(holder, step.command()) || mayYield).as("%s", step).isTrue();
			assertHolds(holder);
		}
		// A waiter changes the record, so the extension has to read it first.
		Caller holder = caller("one", newKey(), Kind.EXCLUSIVE).withTtl(ttl).acquired();
		caller("one", holder.key(), Kind.EXCLUSIVE).queued();
		Assertions.assertThat(setsDeadline(holder, Command.EXTEND)).isTrue();
	}

	/** Checks the deadline and the retention if the command succeeds. */
	protected final boolean setsDeadline(Caller caller, Command command) {
		long start = System.nanoTime();
		if (!caller.succeeds(command)) {
			return false;
		}
		Assertions.assertThat(deadline(caller) - caller.ttl().toNanos() - start)
			.as("start of the ttl for %s of %s", command, caller)
			.isBetween(0L, lastRequestAt(command) - start);
		Assertions.assertThat(retention(caller)).as("%s of %s", command, caller).isGreaterThanOrEqualTo(caller.ttl());
		return true;
	}

	@Test
	protected void shorterTtlDoesNotShortenALock() {
		for (Step step : Step.prolonging()) {
			if (!step.longer() && step.command() != Command.HAND_OVER) {
				Caller holder = step.holder(instance("one"), newKey(), TTL);
				long deadline = deadline(holder);
				assertSucceeds(holder.withTtl(TTL.dividedBy(4)), step.command());
				Assertions.assertThat(deadline(holder) - deadline).as("%s", step).isNotNegative();
				Assertions.assertThat(retention(holder)).as("%s", step).isGreaterThan(TTL.dividedBy(2));
			}
		}
	}

}
