package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.QueueingLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.StoreException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Callers of every kind, of several JVMs, who come, ask again, get in, leave and give up
 * by chance. One command is under way for each lock, so it is known at any time who has
 * it. A store that remembers something meets histories here that nobody has thought of.
 */
public final class RandomCallers {

	private static final int LOCKS = 8;

	private static final Duration MOMENT = Duration.ofMillis(50);

	private final StoreClock clock;

	private final Random random;

	private final List<Lock> locks = new ArrayList<>();

	/**
	 * Makes the callers.
	 * @param stores one for each JVM
	 * @param key tells this test from others
	 * @param clock the clock of the stores
	 * @param seed decides what happens
	 */
	public RandomCallers(List<LockStore> stores, LockKey key, StoreClock clock, long seed) {
		this.clock = clock;
		this.random = new Random(seed);
		List<CallerKind> kinds = CallerKind.of(stores.get(0));
		for (int i = 0; i < LOCKS; i++) {
			Lock lock = new Lock(LockKey.of("contract", key.parts().get(0), "random", i), seed);
			for (int number = 1; number <= stores.size(); number++) {
				Jvm jvm = new Jvm("jvm-" + number, stores.get(number - 1));
				// As in an engine, those who want to be alone and those who share have
				// nothing to do with each other.
				lock.add(jvm, kinds.stream().filter((kind) -> !kind.isShared()).toList());
				lock.add(jvm, kinds.stream().filter((kind) -> kind.isShared() && kind != CallerKind.ONLY_ONE).toList());
			}
			this.locks.add(lock);
		}
	}

	/**
	 * Lets one caller of each lock do something, as often as is said. Then everybody who
	 * has a lock gives it back, until all who wait have had it.
	 */
	public void run(int steps) {
		for (int i = 0; i < steps; i++) {
			each((lock) -> lock.callers.get(this.random.nextInt(lock.callers.size())), Caller::act);
		}
		long begun = this.clock.nanoTime();
		while (this.locks.stream().anyMatch(Lock::isWantedOrHeld)) {
			assertThat(Duration.ofNanos(this.clock.nanoTime() - begun))
				.as("time until all callers have acquired the lock")
				.isLessThan(Duration.ofSeconds(20));
			for (int i = 0; i < this.locks.get(0).callers.size(); i++) {
				int number = i;
				each((lock) -> lock.callers.get(number), Caller::finish);
			}
			this.clock.pass(Duration.ofMillis(5));
		}
	}

	private void each(Function<Lock, Caller> who, BiFunction<Caller, Random, Runnable> what) {
		List<Runnable> answers = this.locks.stream().map((lock) -> what.apply(who.apply(lock), this.random)).toList();
		answers.forEach(Runnable::run);
	}

	/**
	 * One lock, and what is known of it.
	 */
	private static final class Lock {

		private final LockKey key;

		private final List<Caller> callers = new ArrayList<>();

		private final StringBuilder history = new StringBuilder();

		private long lastAlone;

		private long last;

		Lock(LockKey key, long seed) {
			this.key = key;
			this.history.append("seed ").append(seed);
		}

		void add(Jvm jvm, List<CallerKind> kinds) {
			if (!kinds.isEmpty()) {
				this.callers.add(new Caller(this, jvm, kinds));
			}
		}

		boolean isWantedOrHeld() {
			return this.callers.stream().anyMatch((caller) -> caller.state != State.AWAY);
		}

		private void granted(Caller caller, long token) {
			Predicate<Caller> inside = (other) -> other != caller && other.state == State.INSIDE;
			assertThat(this.callers).as("%s", this)
				.filteredOn(inside)
				.allMatch((other) -> caller.kind.holdsBeside(other.kind));
			if (caller.kind == CallerKind.ONE_OF_TWO) {
				assertThat(this.callers).as("%s", this).filteredOn(inside).hasSizeLessThan(2);
			}
			if (caller.kind == CallerKind.READER) {
				assertThat(token).as("%s", this).isGreaterThanOrEqualTo(this.lastAlone);
			}
			else {
				assertThat(token).as("%s", this).isGreaterThan(this.last);
				this.lastAlone = token;
			}
			this.last = Math.max(this.last, token);
		}

		@Override
		public String toString() {
			return "history of " + this.key + ": " + this.history;
		}

	}

	private record Jvm(String name, LockStore store) {

		@Override
		public String toString() {
			return this.name;
		}

	}

	private enum State {

		AWAY, WAITING, INSIDE

	}

	private static final class Caller {

		private final Lock lock;

		private final Jvm jvm;

		private final List<CallerKind> kinds;

		private CallerKind kind;

		private AttemptId attempt = AttemptId.random();

		private State state = State.AWAY;

		private long token;

		Caller(Lock lock, Jvm jvm, List<CallerKind> kinds) {
			this.lock = lock;
			this.jvm = jvm;
			this.kinds = kinds;
			this.kind = kinds.get(0);
		}

		/**
		 * Sends a command.
		 * @return looks at the answer
		 */
		Runnable act(Random random) {
			int chance = random.nextInt(100);
			return switch (this.state) {
				case AWAY -> {
					this.kind = this.kinds.get(random.nextInt(this.kinds.size()));
					this.attempt = AttemptId.random();
					yield (chance < 70) ? ask(false) : passBy();
				}
				case WAITING -> (chance < 85) ? ask(true) : giveUp();
				case INSIDE -> (chance < 20) ? ask(true)
						: (chance < 40) ? renew() : (chance < 90) ? leave() : (chance < 95) ? keep() : giveUp();
			};
		}

		Runnable finish(Random random) {
			return switch (this.state) {
				case AWAY -> () -> {
				};
				case WAITING -> ask(true);
				case INSIDE -> leave();
			};
		}

		private LockStore store() {
			return this.jvm.store();
		}

		private Runnable ask(boolean again) {
			CompletionStage<AcquireReply> first = request(again);
			CompletionStage<AcquireReply> reply = (this.state == State.WAITING)
					? first.exceptionallyCompose(this::retry) : first;
			return () -> asked(again ? "requests again" : "requests", Commands.reply(reply), State.WAITING);
		}

		private CompletionStage<AcquireReply> request(boolean again) {
			return this.kind.ask(store(), this.lock.key, this.attempt, Commands.LONG_TTL, again);
		}

		/**
		 * A request can fail temporarily if the caller's queue entry expires while the
		 * request is in progress. The engine then repeats it.
		 */
		private CompletionStage<AcquireReply> retry(Throwable failure) {
			Throwable cause = (failure instanceof CompletionException) ? failure.getCause() : failure;
			return (cause instanceof StoreException ex && ex.isRetryable()) ? request(true)
					: CompletableFuture.failedStage(failure);
		}

		private Runnable passBy() {
			CompletionStage<AcquireReply> reply = this.kind.passBy(store(), this.lock.key, this.attempt);
			return () -> asked("requests without waiting", Commands.reply(reply), State.AWAY);
		}

		private void asked(String what, AcquireReply reply, State otherwise) {
			note(what, reply);
			if (this.state == State.INSIDE) {
				assertThat(reply).as("%s", this.lock).isInstanceOf(Granted.class);
				long now = ((Granted) reply).firstToken();
				// Of servers that vote, one that has not granted it before may raise it.
				assertThat(now).as("%s", this.lock)
					.isBetween(this.token, (store() instanceof QueueingLockStore) ? this.token : Long.MAX_VALUE);
				this.token = now;
				this.lock.last = Math.max(this.lock.last, now);
			}
			else if (reply instanceof Granted granted) {
				this.lock.granted(this, granted.firstToken());
				this.token = granted.firstToken();
				this.state = State.INSIDE;
			}
			else {
				this.state = otherwise;
			}
		}

		private Runnable leave() {
			CompletionStage<ReleaseReply> reply = this.kind.giveBack(store(), this.lock.key, this.attempt);
			return () -> {
				note("releases", Commands.reply(reply));
				this.state = State.AWAY;
				if (Commands.reply(reply) instanceof ReleaseReply.Passed passed) {
					this.lock.callers.stream()
						.filter((other) -> other.attempt.equals(passed.attempt()))
						.forEach((other) -> other.asked("is next", new Granted(passed.token(), 1), State.WAITING));
				}
				else {
					assertThat(Commands.reply(reply)).as("%s", this.lock).isInstanceOf(ReleaseReply.Released.class);
				}
			};
		}

		private Runnable renew() {
			List<RenewCommand> commands = List
				.of(new RenewCommand(this.lock.key, this.attempt, Commands.LONG_TTL, Commands.TIMEOUT));
			RenewReply reply = Commands.reply(
					this.kind.isShared() ? ((SharedLockStore) store()).renewShared(commands) : store().renew(commands))
				.get(0);
			return () -> {
				note("renews", reply);
				assertThat(reply).as("%s", this.lock).isEqualTo(RenewReply.RENEWED);
			};
		}

		/** Gives it back, and nobody is to have it for a moment. */
		private Runnable keep() {
			ReleaseCommand command = new ReleaseCommand(this.lock.key, this.attempt, MOMENT, Commands.TIMEOUT);
			ReleaseReply reply = Commands.reply(this.kind.isShared()
					? ((SharedLockStore) store()).releaseShared(command) : store().release(command));
			return () -> {
				note("releases with a minimum-hold period", reply);
				assertThat(reply).as("%s", this.lock).isInstanceOf(ReleaseReply.Released.class);
				this.state = State.AWAY;
			};
		}

		private Runnable giveUp() {
			AbandonCommand command = new AbandonCommand(this.lock.key, this.attempt, Commands.TIMEOUT);
			CompletionStage<Void> reply = this.kind.isShared() ? ((SharedLockStore) store()).abandonShared(command)
					: store().abandon(command);
			return () -> {
				Commands.reply(reply);
				note("abandons", "done");
				this.state = State.AWAY;
			};
		}

		private void note(String what, Object answer) {
			this.lock.history.append("\n  ")
				.append(this.jvm)
				.append(' ')
				.append(this.kind)
				.append(' ')
				.append(this.attempt)
				.append(' ')
				.append(what)
				.append(": ")
				.append(answer);
		}

		@Override
		public String toString() {
			return this.kind + " of " + this.jvm + ", " + this.state;
		}

	}

}
