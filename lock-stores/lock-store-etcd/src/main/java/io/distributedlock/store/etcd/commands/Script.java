package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.kv.GetResponse;
import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.GivenUpException;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.QueueEntry;
import io.distributedlock.store.etcd.records.ShareRecord;
import io.distributedlock.store.etcd.records.WholeLock;

/**
 * A command that looks at all there is of a lock before it changes anything: shares,
 * strict order, and everything that meets them.
 * <p>
 * It reads the lock, decides what is to be, and writes that in one transaction on the
 * condition that the record is as it was read; if it is not, the same transaction reads
 * the lock anew. The scripts of this JVM for one lock take turns in {@link Scripts}, so
 * they do not disturb each other, and each begins with what the answer to the one before
 * has shown. An answer that changes nothing is given only if the lock was read after the
 * command had begun.
 *
 * @param <R> type of the result
 */
public final class Script<R> extends Operation<R> {

	private final List<AttemptId> attempts;

	private final Duration life;

	/** Whether only a script can remove what these attempts leave in etcd. */
	private volatile boolean scripted;

	private final Function<Draft, Decision<R>> rules;

	private final long startedAt = System.nanoTime();

	private volatile List<TrackedAttempt> tracked = List.of();

	private volatile @Nullable WholeLock latest;

	/**
	 * Makes a script.
	 * @param timeout after which it fails
	 * @param attempts of this JVM that may have something afterwards
	 * @param life for how long, if the outcome is unknown
	 * @param rules decides; called again whenever the lock was not as it was read
	 */
	Script(Context context, LockKey key, Duration timeout, List<AttemptId> attempts, Duration life,
			Function<Draft, Decision<R>> rules) {
		super(context, key, timeout);
		this.attempts = attempts;
		this.life = life;
		this.rules = rules;
	}

	/**
	 * Makes a script that gives this JVM nothing.
	 */
	Script(Context context, LockKey key, Duration timeout, Function<Draft, Decision<R>> rules) {
		this(context, key, timeout, List.of(), Duration.ZERO, rules);
	}

	/**
	 * Marks the attempts as scripted, also if one is abandoned and tracked again while
	 * this script runs. Its queue entry would otherwise never be removed.
	 */
	Script<R> withScriptedAttempts() {
		this.scripted = true;
		return this;
	}

	@Override
	void step() {
		List<CompletableFuture<Void>> ending = new ArrayList<>(0);
		List<TrackedAttempt> opened = new ArrayList<>(this.attempts.size());
		for (AttemptId id : this.attempts) {
			TrackedAttempt tracked = this.context.attempts().open(this.key, id);
			if (this.scripted) {
				tracked.scripted();
			}
			opened.add(tracked);
			if (tracked.isOver()) {
				ending.add(tracked.gone());
			}
		}
		this.tracked = opened;
		if (ending.isEmpty()) {
			this.context.scripts().enter(this);
		}
		else {
			// Only when nothing is left of an attempt can it begin anew.
			CompletableFuture.allOf(ending.toArray(CompletableFuture<?>[]::new))
				.whenComplete((done, failure) -> attempt(this::step));
		}
	}

	/**
	 * Its turn has come.
	 * @param known what there was a moment ago, or null if that is not known
	 */
	void turn(@Nullable WholeLock known) {
		attempt(() -> {
			if (known != null) {
				run(known);
			}
			else {
				readWhole();
			}
		});
	}

	/**
	 * Returns what there was when the script ended, or null if that is not known.
	 */
	@Nullable WholeLock latest() {
		return this.latest;
	}

	private void readWhole() {
		long askedAt = System.nanoTime();
		read((answer) -> run(WholeLock.of(answer, askedAt)), WholeLock.questions(this.context.layout(), this.key));
	}

	private void run(WholeLock lock) {
		this.latest = lock;
		withWindowEnds(lock.lock(), lock.shares(), () -> decide(lock));
	}

	private void decide(WholeLock lock) {
		Draft draft = new Draft(this.context, this.key, lock);
		Decision<R> decision = this.rules.apply(draft);
		ShareRecord kept = draft.kept;
		if (kept == null) {
			placeRecord(draft, decision);
			return;
		}
		withWindowLease(kept.time(), (placement) -> {
			draft.shares.put(kept.attempt(), kept.on(placement.lease(), placement.margin()));
			placeRecord(draft, decision);
		});
	}

	private void placeRecord(Draft draft, Decision<R> decision) {
		if (decision.isQuiet() || !draft.leavesOnlyKeptShares()) {
			prepare(draft, decision);
			return;
		}
		withWindowLease(draft.longest(), (placement) -> {
			draft.windowLease = placement.lease();
			prepare(draft, decision);
		});
	}

	private void prepare(Draft draft, Decision<R> decision) {
		List<Duration> needs = new ArrayList<>(draft.needs);
		if (DraftWriter.anchors(draft)) {
			needs.add(draft.longest());
		}
		withSessions(needs, 0, new HashMap<>(), (sessions) -> write(draft, decision, sessions));
	}

	private void withSessions(List<Duration> needs, int from, Map<Integer, Session> found,
			Consumer<Map<Integer, Session>> next) {
		if (from < needs.size()) {
			Duration need = needs.get(from);
			withSession(need, (session) -> {
				found.put(session.seconds(), session);
				withSessions(needs, from + 1, found, next);
			});
			return;
		}
		long now = System.nanoTime();
		boolean alive = needs.stream().allMatch((need) -> {
			Session session = found.get(Sessions.seconds(need));
			return session != null && !session.isLost() && session.aliveUntil() - now >= need.toNanos();
		});
		if (alive) {
			next.accept(found);
		}
		else {
			// To get one of them took longer than another lives.
			withSessions(needs, 0, new HashMap<>(), next);
		}
	}

	private void write(Draft draft, Decision<R> decision, Map<Integer, Session> sessions) {
		long now = System.nanoTime();
		DraftWriter writer = new DraftWriter(draft, sessions);
		if (decision.isQuiet() || writer.isEmpty()) {
			if (draft.base.askedAt() - this.startedAt < 0) {
				readWhole();
			}
			else {
				complete(decision.done(new Done(this.context, this.tracked, draft, writer, draft.base, 0, now)));
			}
			return;
		}
		Request request = request((answer) -> {
			WholeLock seen = WholeLock.of(answer.body(), now);
			if (answer.succeeded()) {
				this.latest = seen;
				Done done = new Done(this.context, this.tracked, draft, writer, seen, answer.revision(), now);
				followUp(done);
				complete(decision.done(done));
			}
			else {
				sawMarkers(sessions.values(), answer.body().getGetResponses());
				run(seen);
			}
		});
		writer.fill(request);
		request.ownedBy(this.tracked);
		submit(request);
	}

	private void sawMarkers(Collection<Session> sessions, List<GetResponse> read) {
		int index = 3;
		for (Session session : sessions) {
			GetResponse marker = read.get(index++);
			this.context.sessions()
				.sawMarker(session, marker.getKvs().isEmpty() ? 0 : marker.getKvs().get(0).getModRevision());
		}
	}

	/**
	 * Sees to it that what was reserved is passed on when nobody claims it, and that
	 * nobody is overlooked.
	 */
	private void followUp(Done done) {
		LockRecord record = done.seen().lock().record();
		if (record != null && record.state() == LockRecord.State.RESERVED && done.draft().alone != null
				&& done.seen().lock().revision() == done.revision()) {
			this.context.endLater(this.key, done.revision(), record.time());
		}
		for (ShareRecord share : done.seen().shares()) {
			if (!share.isHeld() && share.revision() == done.revision()) {
				this.context.advanceLater(this.key, share);
			}
		}
		if (done.draft().more || (record == null && !done.seen().lock().queue().isEmpty())) {
			Scripts.advance(this.context, this.key).start();
		}
	}

	@Override
	void failed(StoreException failure) {
		if (failure instanceof GivenUpException && this.tracked.stream().anyMatch(TrackedAttempt::isOver)) {
			// Something of it ended in the moment in which it was asked for again. What
			// ends it may need the turn.
			this.latest = null;
			this.context.scripts().leave(this);
			attempt(this::step);
		}
		else {
			super.failed(failure);
		}
	}

	@Override
	protected void beforeFailure(boolean sent) {
		this.latest = null;
		for (TrackedAttempt tracked : this.tracked) {
			if (sent) {
				tracked.unsure(System.nanoTime() + this.life.toNanos());
				this.context.attempts().wheel().watch(tracked);
			}
			else {
				this.context.attempts().forgetIfNothing(tracked);
			}
		}
	}

	/**
	 * What a script has come to.
	 *
	 * @param <R> type of the result
	 */
	interface Decision<R> {

		/**
		 * Called when what was decided is so in etcd.
		 */
		R done(Done done);

		/**
		 * Tells whether nothing is to be written, not even what has expired.
		 */
		default boolean isQuiet() {
			return false;
		}

		/**
		 * Decides that nothing is to change.
		 */
		static <R> Decision<R> quiet(R result) {
			return new Decision<>() {
				@Override
				public R done(Done done) {
					return result;
				}

				@Override
				public boolean isQuiet() {
					return true;
				}
			};
		}

	}

	/**
	 * How things are after a script.
	 *
	 * @param context of the store
	 * @param tracked what this JVM has under each attempt
	 * @param draft what was decided
	 * @param writer knows on which leases it is
	 * @param seen the lock afterwards
	 * @param revision of the write, 0 if nothing was to be written
	 * @param sentAt moment from which times count
	 */
	record Done(Context context, List<TrackedAttempt> tracked, Draft draft, DraftWriter writer, WholeLock seen,
			long revision, long sentAt) {

		Done with(TrackedAttempt tracked) {
			return new Done(this.context, List.of(tracked), this.draft, this.writer, this.seen, this.revision,
					this.sentAt);
		}

		/**
		 * Notes that an attempt holds the lock.
		 * @return the record with its tokens
		 */
		LockRecord held(int attempt, LockRecord record) {
			TrackedAttempt tracked = this.tracked.get(attempt);
			LockRecord written = (this.revision != 0) ? record.written(this.revision) : record;
			ByteSequence own = this.context.layout().entry(tracked.key().id(), this.context.instance());
			List<QueueEntry> others = this.seen.lock()
				.queue()
				.stream()
				.filter((place) -> !place.key().equals(own))
				.toList();
			note(tracked, tracked.held(this.writer.session(record.time()), written, this.seen.lock().revision(),
					(this.revision != 0) ? others : null, this.sentAt + record.time().toNanos()));
			this.context.reservations().forget(tracked.key().id());
			return written;
		}

		/**
		 * Notes that an attempt has a share.
		 * @return its token
		 */
		long shared(int attempt, ShareRecord share, Duration ttl) {
			TrackedAttempt tracked = this.tracked.get(attempt);
			LockRecord record = LockRecord.shared(this.context.instance(), share.time());
			note(tracked, tracked.held(this.writer.session(share.time()), record, this.seen.lock().revision(), null,
					this.sentAt + ttl.toNanos()));
			return share.token(this.revision);
		}

		/**
		 * Notes whether an attempt waits. It does not if its place is being taken away,
		 * since it had not asked for too long before.
		 * @param asked whether it was to
		 * @return whether it does
		 */
		boolean waits(int attempt, boolean asked) {
			TrackedAttempt tracked = this.tracked.get(attempt);
			QueueEntry place = asked ? this.seen.lock().entryOf(tracked.attempt()) : null;
			if (place == null) {
				this.context.attempts().forgetIfNothing(tracked);
				return false;
			}
			Duration life = this.context.queueEntryTtl();
			boolean waits = tracked.queued(this.writer.session(life), place.revision(), place.since(),
					this.sentAt + life.toNanos());
			if (waits) {
				this.context.attempts().wheel().watch(tracked);
			}
			return waits;
		}

		private void note(TrackedAttempt tracked, boolean possible) {
			if (!possible) {
				throw this.context.errors().givenUp(true);
			}
			this.context.attempts().wheel().watch(tracked);
		}

	}

}
