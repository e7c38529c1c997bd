package io.distributedlock.store.zookeeper.key;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.PendingCommand;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.session.Batcher;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * A command for one key. Its caller gets an answer within the timeout. The work may take
 * longer, if ZooKeeper does not answer; then the next command for the key has to wait,
 * and what the work has achieved too late is taken back before that one begins.
 *
 * @param <R> the answer
 */
public abstract class KeyTask<R> {

	private static final long RETRY_MILLIS = 100;

	protected final StoreContext context;

	protected final LockKey key;

	private final PendingCommand<R> reply;

	private @Nullable LocalKey local;

	private final AtomicBoolean passedOne = new AtomicBoolean();

	/** Whether what is read now is no older than this task. */
	private volatile boolean current;

	/** The attempts that held the key before this task, and keep it if the task fails. */
	private volatile List<AttemptId> holders = List.of();

	protected KeyTask(StoreContext context, LockKey key, Duration timeout) {
		this.context = context;
		this.key = key;
		this.reply = new PendingCommand<>(System.nanoTime() + timeout.toNanos());
	}

	protected CompletableFuture<R> reply() {
		return this.reply;
	}

	protected LocalKey local() {
		LocalKey known = this.local;
		if (known == null) {
			throw new IllegalStateException("The task has not been submitted yet");
		}
		return known;
	}

	protected String id() {
		return this.key.id();
	}

	/** Called by the store before the task is queued. */
	public void submitted(LocalKey local) {
		this.local = local;
	}

	/** Registers the command with the deadline watch. */
	void start() {
		this.context.deadlines().add(this.reply);
		this.reply.whenComplete((answer, failure) -> {
			if (failure != null) {
				this.context.commands().withdraw(this);
			}
		});
	}

	/**
	 * Called when {@link #run} has returned, and when the work has ended, whatever comes
	 * first.
	 * @return true if it was called before
	 */
	boolean hasPassedBoth() {
		return !this.passedOne.compareAndSet(false, true);
	}

	/**
	 * Does the work, alone for this key.
	 */
	protected abstract CompletableFuture<R> work();

	/**
	 * Returns the attempt that must have nothing if the answer does not reach the caller,
	 * and how to see to that, or null if nothing is to be taken back.
	 */
	protected @Nullable TakeBack takeBack() {
		return null;
	}

	/** Returns the attempt that this task abandons, or null. */
	protected @Nullable AttemptId abandons() {
		return null;
	}

	/** Returns the commands that are queued behind the running command. */
	protected final Stream<KeyTask<?>> queued() {
		return this.context.commands().open(id()).stream().skip(1);
	}

	final void run() {
		if (this.reply.isDone()) {
			this.context.commands().finished(this);
			return;
		}
		CompletableFuture<R> work;
		try {
			TakeBack what = takeBack();
			if (what != null) {
				this.holders = what.attempts().stream().filter((attempt) -> local().grant(attempt) != null).toList();
			}
			work = work();
		}
		catch (RuntimeException ex) {
			work = CompletableFuture.failedFuture(ex);
		}
		work.whenComplete(this::worked);
	}

	private void worked(@Nullable R answer, @Nullable Throwable thrown) {
		if (thrown == null && answer != null) {
			if (this.reply.complete(answer)) {
				this.context.commands().finished(this);
			}
			else {
				undo();
			}
			return;
		}
		StoreException failure = this.context.failures()
			.unexpected((thrown != null) ? thrown : new IllegalStateException("no reply"));
		if (!this.reply.withdraw() && (failure.mayHaveExecuted() || hasSomething())) {
			// An earlier step may have written, and the cleanup is an effect too.
			this.reply.markPossiblyExecuted();
			this.reply.fail(failure);
			undo();
		}
		else {
			this.reply.fail(failure);
			this.context.commands().finished(this);
		}
	}

	/** Tells whether an earlier sending of the same attempt has left something. */
	private boolean hasSomething() {
		TakeBack what = takeBack();
		return what != null && what.attempts()
			.stream()
			.anyMatch((attempt) -> local().grant(attempt) != null || local().place(attempt) != null);
	}

	private void undo() {
		TakeBack what = takeBack();
		if (what == null || this.context.isClosed()) {
			this.context.commands().finished(this);
			return;
		}
		what.keeper().whenConnected((session) -> undo(what, session));
	}

	private void undo(TakeBack what, Session session) {
		CompletableFuture<Boolean> undone;
		try {
			undone = what.work().apply(session);
		}
		catch (RuntimeException ex) {
			undone = CompletableFuture.failedFuture(ex);
		}
		undone.whenComplete((done, thrown) -> {
			if (thrown == null) {
				this.context.commands().finished(this);
			}
			else if (this.context.failures().unexpected(thrown).isRetryable()) {
				this.context.timer().schedule(() -> undo(), RETRY_MILLIS, TimeUnit.MILLISECONDS);
			}
			else {
				// Somebody has to do something about it; the next command says so.
				this.context.takeBackLater(this.key, what);
				this.context.commands().finished(this);
			}
		});
	}

	/**
	 * Returns a connected session, or fails if there is none before the time is up.
	 */
	protected final CompletableFuture<Session> connection(SessionKeeper keeper) {
		CompletableFuture<Session> result = new CompletableFuture<>();
		Consumer<Session> action = (session) -> {
			if (!this.reply.markSent()) {
				result.completeExceptionally(this.context.failures().timedOut(false));
			}
			else {
				result.complete(session);
			}
		};
		keeper.whenConnected(action);
		if (!result.isDone()) {
			this.reply.whenComplete((answer, failure) -> {
				if (keeper.withdraw(action)) {
					result.completeExceptionally(this.context.failures().timedOut(false));
				}
			});
		}
		return result;
	}

	/** A write of this task was refused, and reads of its session come after that. */
	protected final void readsAreCertain() {
		this.current = true;
	}

	/**
	 * Gives an answer that says nobody can have the key now, once that is certain. The
	 * leader of an ensemble answers reads, {@code sync} included, without asking anybody,
	 * and may be a moment behind what other servers have told their clients: a lock that
	 * was given back would seem to be taken. Only a write shows it.
	 * @param view what the answer is based on
	 * @param otherwise what to do if it has changed
	 */
	protected final CompletableFuture<R> certain(Session session, KeyView view, R answer,
			Supplier<CompletableFuture<R>> otherwise) {
		if (this.current || !view.waitingOrEmpty().queue().isEmpty()) {
			return done(answer);
		}
		readsAreCertain();
		List<Op> unchanged = new ArrayList<>();
		if (view.waiting() != null) {
			unchanged.add(Op.check(this.context.layout().wait(id()), view.version()));
		}
		if (view.held() != null) {
			unchanged.add(Op.check(this.context.layout().held(id()), -1));
		}
		unchanged.add(session.proof());
		return session.commit(unchanged).thenCompose((outcome) -> outcome.succeeded() ? done(answer) : otherwise.get());
	}

	/**
	 * Goes on with a grant, in its session, if the attempt has one that counts. One that
	 * is over is ended by its timer.
	 * @param none the answer if there is none
	 */
	protected final CompletableFuture<R> withGrant(AttemptId attempt, R none,
			Function<Grant, CompletableFuture<R>> next) {
		Grant grant = local().grant(attempt);
		if (grant == null || !grant.isAlive()) {
			return done(none);
		}
		return connection(grant.keeper()).thenCompose((session) -> {
			if (session == grant.session()) {
				return next.apply(grant);
			}
			// One that outlasts its session goes on with the next one.
			return grant.isLasting() ? withGrant(attempt, none, next) : done(none);
		});
	}

	/**
	 * Reads all there is about the key. A holder that was only there since nobody had
	 * taken it away is taken away first. Windows that have elapsed are left out.
	 */
	protected final CompletableFuture<KeyView> load(Session session, SessionKeeper keeper) {
		return session.load(id()).thenCompose((view) -> {
			HeldRecord held = view.held();
			if (held == null) {
				return this.context.windows().withoutElapsed(session, view);
			}
			if (!held.isLasting() || local().grant(held.attempt()) != null) {
				return done(view);
			}
			return this.context.endedSessions().isLeftOver(session, held).thenCompose((over) -> {
				if (!over) {
					return done(view);
				}
				return ForcedRemoval.ofLeftOver(this.context, this.key, held, keeper)
					.run(session)
					.thenCompose((ended) -> load(session, keeper));
			});
		});
	}

	/** Does the work of another command for the same key as a part of this one. */
	protected final <T> CompletableFuture<T> workOf(KeyTask<T> other) {
		other.submitted(local());
		return other.work();
	}

	protected static <T> CompletableFuture<T> done(T value) {
		return CompletableFuture.completedFuture(value);
	}

	/** Returns how to take away what an attempt has. */
	protected final TakeBack removal(AttemptId attempt, SessionKeeper keeper) {
		return removal(List.of(attempt), keeper);
	}

	protected final TakeBack removal(List<AttemptId> attempts, SessionKeeper keeper) {
		return new TakeBack(attempts, keeper, (session) -> {
			CompletableFuture<Boolean> all = done(true);
			Set<AttemptId> remaining = new HashSet<>(attempts);
			for (AttemptId attempt : attempts) {
				all = all.thenCompose(
						(done) -> remaining.remove(attempt) ? remove(attempt, keeper, session, remaining) : done(true));
			}
			return all;
		});
	}

	private CompletableFuture<Boolean> remove(AttemptId attempt, SessionKeeper keeper, Session session,
			Set<AttemptId> remaining) {
		Grant grant = local().grant(attempt);
		if (grant == null || !grant.isAlive() || !this.holders.contains(attempt)) {
			return new AttemptRemoval(this.context, this.key, local(), attempt, keeper, session, remaining).run();
		}
		// The failed task may have moved the lock to its own session.
		MoveTask move = MoveTask.toNextSession(this.context, grant, keeper);
		move.submitted(local());
		return (session != grant.session()) ? move.settle(grant, session) : done(true);
	}

	/**
	 * A write of this task that shares a transaction with the writes for other keys.
	 */
	protected abstract class BatchedStep implements Batcher.Step {

		protected final CompletableFuture<R> result = new CompletableFuture<>();

		public final CompletableFuture<R> submit(Session session) {
			session.batcher().submit(this);
			return this.result;
		}

		@Override
		public boolean begin() {
			if (reply().isDone()) {
				this.result.completeExceptionally(KeyTask.this.context.failures().timedOut(false));
				return false;
			}
			return true;
		}

		@Override
		public void failed(Code code) {
			this.result.completeExceptionally(KeyTask.this.context.failures().of(code));
		}

		protected final void forward(CompletableFuture<R> source) {
			source.whenComplete((answer, failure) -> {
				if (failure != null) {
					this.result.completeExceptionally(failure);
				}
				else {
					this.result.complete(answer);
				}
			});
		}

	}

	/**
	 * What to take back.
	 *
	 * @param attempts what must have nothing
	 * @param keeper in whose session it may have something
	 * @param work takes it back
	 */
	public record TakeBack(List<AttemptId> attempts, SessionKeeper keeper,
			Function<Session, CompletableFuture<Boolean>> work) {
	}

}
