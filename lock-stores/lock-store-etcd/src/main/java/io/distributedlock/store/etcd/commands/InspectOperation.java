package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

import io.distributedlock.LockInspector.QueuedInstance;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockInspector.StoredShare;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.ShareRecord;
import io.distributedlock.store.etcd.records.WholeLock;

/**
 * Looks at one lock. etcd has no clock that one could ask how much of a ttl is left: for
 * a grant of this JVM that is known, for others it is the most it can be.
 */
public final class InspectOperation extends Operation<Optional<StoredLock>> {

	private final String store;

	public InspectOperation(Context context, LockKey key, String store, Duration timeout) {
		super(context, key, timeout);
		this.store = store;
	}

	@Override
	void step() {
		long askedAt = System.nanoTime();
		read((answer) -> {
			WholeLock lock = WholeLock.of(answer, askedAt);
			withWindowEnds(lock.lock(), lock.shares(), () -> complete(describe(lock)));
		}, WholeLock.questions(this.context.layout(), this.key));
	}

	private Optional<StoredLock> describe(WholeLock lock) {
		LockView view = lock.lock();
		LockRecord record = view.record();
		List<QueuedInstance> queue = view.queue()
			.stream()
			.map((entry) -> new QueuedInstance(entry.instance(), entry.since(), true))
			.toList();
		if (view.isShared() && !lock.shares().isEmpty()) {
			List<StoredShare> shares = lock.shares().stream().map(this::describe).toList();
			Duration last = shares.stream().map(StoredShare::remaining).max(Duration::compareTo).orElseThrow();
			return Optional.of(new StoredLock(this.key, this.store, State.SHARED, null, 0, 0, last, queue, shares));
		}
		if (record == null || view.isShared()) {
			return queue.isEmpty() ? Optional.empty()
					: Optional.of(new StoredLock(this.key, this.store, State.FREE, null, 0, 0, Duration.ZERO, queue));
		}
		boolean held = record.state() == LockRecord.State.HELD;
		return Optional.of(new StoredLock(this.key, this.store, State.valueOf(record.state().name()),
				record.instance().isEmpty() ? null : record.instance(), held ? record.firstToken() : 0,
				held ? record.lastToken() : 0, remaining(view, record), queue));
	}

	private StoredShare describe(ShareRecord share) {
		Duration left = share.time();
		TrackedAttempt own = this.context.attempts().find(share.attempt());
		if (!share.isHeld()) {
			left = Duration.ofNanos(this.context.left(this.key, share));
		}
		else if (own != null && own.isHeld(System.nanoTime())) {
			left = Duration.ofNanos(own.endsAt() - System.nanoTime());
		}
		boolean kept = share.state() == LockRecord.State.COOLING;
		return new StoredShare(kept ? null : share.instance(), State.valueOf(share.state().name()),
				share.isHeld() ? share.token(0) : 0, left.isNegative() ? Duration.ZERO : left);
	}

	private Duration remaining(LockView view, LockRecord record) {
		long most = record.time().toNanos();
		boolean held = record.state() == LockRecord.State.HELD;
		AttemptId attempt = record.attempt();
		TrackedAttempt own = (attempt != null) ? this.context.attempts().find(attempt) : null;
		if (!held) {
			most = Math.min(most, this.context.left(this.key, view, record));
		}
		else if (own != null && own.isHeld(System.nanoTime())) {
			most = own.endsAt() - System.nanoTime();
		}
		return Duration.ofNanos(Math.max(0, most));
	}

}
