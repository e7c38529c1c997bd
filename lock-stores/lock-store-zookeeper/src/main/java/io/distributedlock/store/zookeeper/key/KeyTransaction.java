package io.distributedlock.store.zookeeper.key;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.node.WaitRecord.Served;
import io.distributedlock.store.zookeeper.session.Inbox;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.Session.Outcome;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * One transaction that changes the record of a key, and with it what else has to change,
 * such as its holder's node. It can hand the key over: to the first waiter that lives, or
 * to all at the front of the queue that can share it, whom it tells in their inboxes. A
 * waiter without an inbox is dead, and the next one is tried.
 */
public final class KeyTransaction {

	private final StoreContext context;

	private final LockKey key;

	private final String keyId;

	private final SessionKeeper keeper;

	private final Session session;

	private final KeyView view;

	private final List<Op> first;

	private final List<Op> last;

	/**
	 * Prepares a transaction.
	 * @param view what it is based on; its bucket must be there
	 * @param first operations to do before the others
	 * @param last operations to do after the others
	 */
	public KeyTransaction(StoreContext context, LockKey key, SessionKeeper keeper, Session session, KeyView view,
			List<Op> first, List<Op> last) {
		this.context = context;
		this.key = key;
		this.keyId = key.id();
		this.keeper = keeper;
		this.session = session;
		this.view = view;
		this.first = first;
		this.last = last;
	}

	public KeyTransaction(StoreContext context, LockKey key, SessionKeeper keeper, Session session, KeyView view) {
		this(context, key, keeper, session, view, List.of(), List.of());
	}

	/**
	 * Ends what keeps the key, and hands over.
	 * @param record who waits, and who shares the key; the dead are skipped
	 * @param newcomer who is to wait at the end, if somebody else is next
	 * @return what came of it
	 */
	public CompletableFuture<Result> handOver(WaitRecord record, @Nullable Entry newcomer) {
		Served served = record.released().serve(this.context.options().reservation());
		WaitRecord complete = (newcomer != null && !served.whom().isEmpty()) ? served.record().with(newcomer)
				: served.record();
		return commit(complete, served.whom()).thenCompose((result) -> (result.dead() != null)
				? handOver(record.withoutSession(result.dead()), newcomer) : CompletableFuture.completedFuture(result));
	}

	/** Writes the record as it is given, and tells nobody. */
	public CompletableFuture<Result> write(WaitRecord record) {
		return commit(record, List.of());
	}

	/**
	 * Writes what it is to be.
	 * @param record the new record
	 * @param served who is to be told that it is their turn
	 * @return what came of it
	 */
	public CompletableFuture<Result> commit(WaitRecord record, List<Entry> served) {
		List<Op> operations = new ArrayList<>(this.first);
		operations.add(this.context.buckets().fence(this.keyId, this.view));
		operations.addAll(this.context.buckets().write(this.keyId, this.view, record));
		operations.addAll(this.last);
		int told = operations.size();
		Map<String, List<AttemptId>> receivers = new LinkedHashMap<>();
		served.forEach(
				(next) -> receivers.computeIfAbsent(next.session(), (name) -> new ArrayList<>()).add(next.attempt()));
		receivers.forEach((name, attempts) -> operations
			.add(Op.setData(this.context.layout().inbox(name), Inbox.reserved(this.keyId, attempts), -1)));
		return this.session.commit(operations).thenApply((outcome) -> {
			if (outcome.succeeded()) {
				this.context.buckets().written(this.keyId, this.view, record);
				this.context.statesMade(this.key, this.keeper, this.view.waitingOrEmpty(), record);
			}
			boolean deaf = outcome.code() == Code.NONODE && outcome.failed() >= told;
			return new Result(outcome, served,
					deaf ? List.copyOf(receivers.keySet()).get(outcome.failed() - told) : null,
					outcome.succeeded() ? after(record, outcome) : null);
		});
	}

	/**
	 * Returns what a reader would read now, or null if the key has no record any more, or
	 * if somebody had the key alone: this transaction does not tell for how long. The
	 * operation that follows the check of the bucket has written the record, or raised
	 * the bucket's version before the record was made.
	 */
	private @Nullable KeyView after(WaitRecord record, Outcome outcome) {
		KeyView.Fence before = this.view.fence();
		if (record.isEmpty() || before == null || this.view.held() != null) {
			return null;
		}
		boolean made = this.view.waiting() == null;
		Stat stat = outcome.stat(this.first.size() + 1);
		return new KeyView(new KeyView.Fence(before.version() + (made ? 1 : 0), before.keys(), before.records()),
				record.asRead(stat), made ? 0 : stat.getVersion(), null, stat.getMtime());
	}

	/**
	 * What came of it.
	 *
	 * @param outcome whether it was done
	 * @param served for whom it is kept now
	 * @param dead the session of one of them that has ended, so that it was not done, or
	 * null
	 * @param after what is there now, or null if it is not known or nothing
	 */
	public record Result(Outcome outcome, List<Entry> served, @Nullable String dead, @Nullable KeyView after) {

		public boolean isReserved() {
			return !this.served.isEmpty();
		}

	}

}
