package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply.Downgraded;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.SharedLockStore;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A holder and a waiter of another JVM, for each pair of kinds that a store knows. Each
 * pair has a key of its own, and all go through the same steps at the same time, so that
 * together they take hardly longer than one.
 */
public final class Encounters {

	/** How often a waiter asks while nothing changes. */
	private static final int ROUNDS = 8;

	private static final Duration PAUSE = Duration.ofMillis(20);

	private final StoreClock clock;

	private final List<Encounter> all = new ArrayList<>();

	/** Readings of the clock between which the holders got their locks. */
	private long begun;

	private long held;

	/**
	 * Makes the pairs.
	 * @param store a store of the kind that is tested
	 * @param key tells this test from others
	 * @param clock the clock of the store
	 * @param holders which kinds hold a lock
	 */
	public Encounters(LockStore store, LockKey key, StoreClock clock, Predicate<CallerKind> holders) {
		this.clock = clock;
		List<CallerKind> kinds = CallerKind.of(store);
		for (CallerKind holder : kinds) {
			for (CallerKind waiter : kinds) {
				if (holders.test(holder) && holder.meets(waiter)) {
					this.all.add(new Encounter(LockKey.of("contract", key.parts().get(0), "encounter", holder, waiter),
							holder, waiter));
				}
			}
		}
	}

	/** Sends a command for each pair, and then looks at the answers. */
	private <T> void each(List<Encounter> pairs, Function<Encounter, CompletionStage<T>> command,
			BiConsumer<Encounter, T> check) {
		List<CompletionStage<T>> replies = pairs.stream().map(command).toList();
		for (int i = 0; i < replies.size(); i++) {
			check.accept(pairs.get(i), Commands.reply(replies.get(i)));
		}
	}

	/** The holders get their locks, which are free. */
	public void hold(LockStore jvm, Duration ttl) {
		this.begun = this.clock.nanoTime();
		each(this.all, (pair) -> pair.holder.ask(jvm, pair.key, pair.holding, ttl, false), (pair, reply) -> {
			assertThat(reply).as("%s: the holder acquires the free lock", pair).isInstanceOf(Granted.class);
			pair.token = ((Granted) reply).firstToken();
		});
		this.held = this.clock.nanoTime();
	}

	/**
	 * The waiters ask again and again, and so do others who come by, while the holders do
	 * nothing.
	 */
	public void insist(LockStore jvm, LockStore others) {
		for (int round = 0; round < ROUNDS; round++) {
			ask(this.all, jvm, (pair, reply) -> {
				assertThat(reply).as("%s: reply while the lock is held", pair)
					.isInstanceOf(pair.isShared() ? Granted.class : Refused.class);
				pair.answered(reply);
			});
			each(this.all.stream().filter((pair) -> !pair.isShared()).toList(),
					(pair) -> pair.waiter.passBy(others, pair.key, AttemptId.random()),
					(pair, reply) -> assertThat(reply)
						.as("%s: reply to the same request from a non-waiting caller", pair)
						.isInstanceOf(Refused.class));
			this.clock.pass(PAUSE);
		}
	}

	private void ask(List<Encounter> pairs, LockStore jvm, BiConsumer<Encounter, AcquireReply> check) {
		each(pairs, (pair) -> {
			boolean again = pair.asked;
			pair.asked = true;
			return pair.waiter.ask(jvm, pair.key, pair.waiting, Commands.LONG_TTL, again);
		}, check);
	}

	public void giveBack(LockStore jvm) {
		this.begun = this.clock.nanoTime();
		each(this.all, (pair) -> pair.holder.giveBack(jvm, pair.key, pair.holding),
				(pair, reply) -> assertThat(reply).as("%s: the holder releases the lock", pair)
					.isInstanceOf(ReleaseReply.Released.class));
		this.held = this.clock.nanoTime();
	}

	/** The holders, who are alone, go on reading. */
	public void goOnReading(LockStore jvm) {
		for (Encounter pair : this.all) {
			AttemptId reader = AttemptId.random();
			DowngradeCommand command = new DowngradeCommand(pair.key, pair.holding, reader, Commands.LONG_TTL,
					Commands.TIMEOUT);
			assertThat(Commands.reply(((SharedLockStore) jvm).downgrade(command)))
				.as("%s: the holder downgrades to a read lock", pair)
				.isInstanceOf(Downgraded.class);
			pair.holding = reader;
			pair.holder = CallerKind.READER;
		}
	}

	/**
	 * The waiters ask until each has got in.
	 * @param time from when the holders began, or gave back, until the locks are free: no
	 * waiter who has to be alone may get in sooner
	 * @param slack how much later they may get in
	 */
	public void getIn(LockStore jvm, Duration time, Duration slack) {
		List<Encounter> outside = new ArrayList<>(this.all);
		Duration drift = time.dividedBy(100).plusMillis(2);
		while (!outside.isEmpty()) {
			Duration asked = Duration.ofNanos(this.clock.nanoTime() - this.held);
			List<Encounter> now = List.copyOf(outside);
			ask(now, jvm, (pair, reply) -> {
				if (reply instanceof Granted) {
					Duration answered = Duration.ofNanos(this.clock.nanoTime() - this.begun);
					assertThat(pair.isShared() ? time : answered).as("%s: time after which the lock was acquired", pair)
						.isGreaterThanOrEqualTo(time.minus(drift));
					pair.answered(reply);
					outside.remove(pair);
				}
				else {
					assertThat(asked).as("%s: time at which the request was still rejected", pair)
						.isLessThanOrEqualTo(time.plus(slack));
				}
			});
			if (!outside.isEmpty()) {
				this.clock.pass(Commands.pollInterval(time.minus(asked)));
			}
		}
	}

	/** Who waited is the holder now, and the other one is to ask. */
	public void changeRoles() {
		this.all.forEach(Encounter::changeRoles);
	}

	private static final class Encounter {

		private final LockKey key;

		private CallerKind holder;

		private CallerKind waiter;

		private AttemptId holding = AttemptId.random();

		private AttemptId waiting = AttemptId.random();

		private long token;

		private long tokenOfWaiter;

		private boolean asked;

		Encounter(LockKey key, CallerKind holder, CallerKind waiter) {
			this.key = key;
			this.holder = holder;
			this.waiter = waiter;
		}

		boolean isShared() {
			return this.waiter.holdsBeside(this.holder);
		}

		void answered(AcquireReply reply) {
			if (!(reply instanceof Granted granted)) {
				return;
			}
			if (this.tokenOfWaiter != 0) {
				assertThat(granted.firstToken()).as("%s: token returned for a repeated request", this)
					.isEqualTo(this.tokenOfWaiter);
			}
			this.tokenOfWaiter = granted.firstToken();
			assertThat(this.tokenOfWaiter).as("%s: token compared with the holder's token", this)
				.isGreaterThanOrEqualTo((this.waiter == CallerKind.READER) ? this.token : this.token + 1);
		}

		void changeRoles() {
			CallerKind formerly = this.holder;
			this.holder = this.waiter;
			this.waiter = formerly;
			this.holding = this.waiting;
			this.waiting = AttemptId.random();
			this.token = this.tokenOfWaiter;
			this.tokenOfWaiter = 0;
			this.asked = false;
		}

		@Override
		public String toString() {
			return this.waiter + " requests the lock that " + this.holder + " holds";
		}

	}

}
