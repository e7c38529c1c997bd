package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.concurrent.Futures;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The same pairs as {@link Encounters}, as callers of two engines: the waiters wait, and
 * their engine asks for them.
 */
public final class EngineEncounters implements AutoCloseable {

	private static final Duration PATIENCE = Duration.ofSeconds(60);

	/** Time for some re-checks, and for one that should be refused to come in. */
	private static final Duration HOLD = Duration.ofMillis(600);

	private static final Duration RECHECK = Duration.ofMillis(100);

	/** A sixth of it is the time that a command has on a busy machine. */
	private static final Duration SHORT_TTL = Duration.ofMillis(1500);

	private static final int TRIES = 20;

	private final LockKey key;

	private final StoreClock clock;

	private final LockStore storeOfHolders;

	private final LockEngine holders;

	private final LockEngine waiters;

	private final List<Encounter> all = new ArrayList<>();

	/**
	 * Starts two engines.
	 * @param key tells this test from others
	 * @param clock the clock of the stores
	 * @param storeOfHolders is closed in the end
	 * @param storeOfWaiters is closed in the end
	 */
	public EngineEncounters(LockKey key, StoreClock clock, LockStore storeOfHolders, LockStore storeOfWaiters) {
		this.key = key;
		this.clock = clock;
		this.storeOfHolders = storeOfHolders;
		this.holders = LockEngine.builder().store(this.storeOfHolders).recheck(RECHECK).build();
		this.waiters = LockEngine.builder().store(storeOfWaiters).recheck(RECHECK).build();
	}

	/**
	 * The holders get their locks, and the waiters begin to wait for them.
	 * @param kindsOfHolders which kinds hold a lock
	 * @param shortly whether only until a short ttl is over
	 */
	public void begin(Predicate<CallerKind> kindsOfHolders, boolean shortly) {
		List<CallerKind> kinds = CallerKind.of(this.storeOfHolders);
		for (CallerKind holder : kinds) {
			for (CallerKind waiter : kinds) {
				if (kindsOfHolders.test(holder) && holder.meets(waiter)) {
					this.all.add(hold(holder, waiter, shortly));
				}
			}
		}
		for (Encounter pair : this.all) {
			ask(this.waiters, pair.waiter.of(pair.request).withOwner(LockOwner.create("waiter")), TRIES)
				.thenApply(pair::getIn)
				.whenComplete((lease, failure) -> Futures.complete(pair.waiting, lease, failure));
		}
	}

	private Encounter hold(CallerKind holder, CallerKind waiter, boolean shortly) {
		LockKey key = LockKey.of("contract", this.key.parts().get(0), "engines", holder, waiter);
		LockRequest request = LockRequest.of(key, LockSettings.NONE).withWaitTime(PATIENCE);
		LockOwner owner = LockOwner.create("holder");
		LockRequest first = holder.of(request).withOwner(owner);
		Lease lease = ask(this.holders, shortly ? first.withTtl(SHORT_TTL).withRenew(false) : first, TRIES).join();
		return new Encounter(request, owner, holder, waiter, lease);
	}

	/** With a short ttl a command has little time, and an outage is no refusal. */
	private static CompletableFuture<Lease> ask(LockEngine engine, LockRequest request, int tries) {
		return engine.acquireAsync(request).exceptionallyCompose((failure) -> {
			boolean outage = failure instanceof LockStoreException || failure.getCause() instanceof LockStoreException;
			return (outage && tries > 1) ? ask(engine, request, tries - 1) : CompletableFuture.failedFuture(failure);
		});
	}

	/**
	 * The waiters ask for a while, and the holders do nothing.
	 * @param canShare whether the store lets readers in beside readers
	 */
	public void insist(boolean canShare) {
		// A store that wrongly admits a waiter needs time to do so.
		Commands.sleep(HOLD);
		for (Encounter pair : this.all) {
			if (canShare && pair.isShared()) {
				assertThat(pair.waiting).as("%s: both can hold the lock concurrently", pair).succeedsWithin(PATIENCE);
			}
			else {
				assertThat(pair.waiting).as("%s: acquisition while the lock is held", pair).isNotDone();
			}
			assertThat(pair.holding.isHeld()).as("%s: the holder still holds the lock", pair).isTrue();
		}
	}

	public void giveBack() {
		this.all.forEach((pair) -> pair.holding.close());
	}

	/** Nothing that the holders' engine sends is heard any more. */
	public void die() {
		this.storeOfHolders.close();
	}

	/** The holders, who are alone, go on reading. */
	public void goOnReading() {
		for (Encounter pair : this.all) {
			Lease writer = pair.holding;
			pair.holding = this.holders.acquire(pair.request.withMode(LockMode.READ).withOwner(pair.owner));
			pair.holder = CallerKind.READER;
			writer.close();
		}
	}

	/**
	 * All waiters get in, once the holders know that they are out.
	 * @param latest how long the store may take to know it
	 */
	public void getIn(Duration latest) {
		eventually(PATIENCE).until(() -> this.all.stream().noneMatch((pair) -> pair.holding.isHeld()));
		// Waiters are told, or ask again soon; the machine may be busy.
		eventually(latest.plusSeconds(10)).untilAsserted(() -> {
			this.clock.pass(Duration.ofMillis(20));
			assertThat(this.all).as("every waiting caller has finished after the holders lost their locks")
				.allMatch((pair) -> pair.waiting.isDone());
		});
		assertThat(this.all)
			.allSatisfy((pair) -> assertThat(pair.waiting).succeedsWithin(PATIENCE).satisfies(Lease::close));
	}

	private static ConditionFactory eventually(Duration latest) {
		return Awaitility.await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10)).atMost(latest);
	}

	@Override
	public void close() {
		this.waiters.close();
		this.holders.close();
	}

	private static final class Encounter {

		private final LockRequest request;

		private final LockOwner owner;

		private final CallerKind waiter;

		private final CompletableFuture<Lease> waiting = new CompletableFuture<>();

		private volatile CallerKind holder;

		private volatile Lease holding;

		Encounter(LockRequest request, LockOwner owner, CallerKind holder, CallerKind waiter, Lease holding) {
			this.request = request;
			this.owner = owner;
			this.holder = holder;
			this.waiter = waiter;
			this.holding = holding;
		}

		boolean isShared() {
			return this.waiter.holdsBeside(this.holder);
		}

		Lease getIn(Lease lease) {
			assertThat(this.holding.isHeld() && !isShared())
				.as("%s: the lock was acquired while it was still held", this)
				.isFalse();
			assertThat(lease.fencingToken()).as("%s: token compared with the holder's token", this)
				.isGreaterThanOrEqualTo(this.holding.fencingToken() + ((this.waiter == CallerKind.READER) ? 0 : 1));
			return lease;
		}

		@Override
		public String toString() {
			return this.waiter + " waits for the lock that " + this.holder + " holds";
		}

	}

}
