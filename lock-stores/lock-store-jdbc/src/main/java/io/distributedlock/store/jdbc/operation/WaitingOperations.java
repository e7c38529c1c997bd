package io.distributedlock.store.jdbc.operation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

import io.distributedlock.store.jdbc.operation.Operation.Lane;
import org.jspecify.annotations.Nullable;

/**
 * Operations that wait for a connection. Those of many threads that meet in a lane go out
 * together. Only few batches of a lane are under way at once: what gathers meanwhile
 * makes the next batch large, and one commit serves many.
 * <p>
 * Those that look at the row may be for one lock: one look serves them all, in the order
 * in which they came.
 * <p>
 * Two batches of acquires at a time: while one of them waits for the disk, the other one
 * gathers. Callers come back one after the other, so that with a single one many
 * transactions would be for one caller; a short wait for those that come back was tried
 * and was no better.
 * <p>
 * The thread that became idle last is woken first. A pool gives a thread its previous
 * connection, so a light load stays on one thread, one connection and one server process,
 * whose caches are warm.
 */
final class WaitingOperations {

	private static final Batch NOTHING = new Batch(Lane.LOOK, List.of());

	private final ReentrantLock mutex = new ReentrantLock();

	/** One condition for each idle thread that has not been woken, the latest first. */
	private final Deque<Condition> idle = new ArrayDeque<>();

	private final Map<Lane, Track> tracks = new EnumMap<>(Lane.class);

	/** Keys under way: a second batch would only wait for the rows of the first. */
	private final Set<String> busy = new HashSet<>();

	private final Lane[] order = Lane.values();

	private final int parallelism;

	private final boolean savesTransactions;

	private int next;

	private boolean closed;

	/**
	 * Makes the lanes.
	 * @param parallelism how many batches are under way at once
	 * @param releases how many of them may be releases
	 * @param savesTransactions whether a transaction takes so many round trips that fewer
	 * and larger ones are faster
	 */
	WaitingOperations(int parallelism, int releases, boolean savesTransactions) {
		this.parallelism = parallelism;
		this.savesTransactions = savesTransactions;
		for (Lane lane : this.order) {
			this.tracks.put(lane, new Track(Math.min(parallelism, window(lane, parallelism, releases))));
		}
	}

	private static int window(Lane lane, int parallelism, int releases) {
		return switch (lane) {
			case ACQUIRE, RENEW, KEEP -> 2;
			case RELEASE -> releases;
			case EXTEND, SHARES, PREPARE -> 1;
			// Rows that somebody else has locked must not stop everything.
			case LOOK -> Math.max(1, parallelism - 1);
		};
	}

	/**
	 * While there are enough connections for all operations, waiting for a larger batch
	 * would only add a round trip. One connection remains for the other lanes. Only the
	 * end of a batch creates room, and its thread then checks all lanes.
	 */
	private boolean hasRoom(Track track) {
		return track.underWay < track.window || (track.underWay < this.parallelism - 1
				&& this.busy.size() + track.waiting.size() <= this.parallelism);
	}

	/**
	 * Adds operations, unless it is closed.
	 */
	void add(Lane lane, Collection<? extends Operation<?>> operations) {
		this.mutex.lock();
		try {
			if (this.closed) {
				return;
			}
			Track track = this.tracks.get(lane);
			track.waiting.addAll(operations);
			if (hasRoom(track)) {
				wakeOne();
			}
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Waits for a batch.
	 * @param patience for how long
	 * @return operations of one lane, sorted by key, or none if none came in time; null
	 * if it is closed
	 */
	@Nullable Batch take(Duration patience) throws InterruptedException {
		long left = patience.toNanos();
		this.mutex.lockInterruptibly();
		try {
			while (!this.closed) {
				for (int i = 0; i < this.order.length; i++) {
					Lane lane = this.order[this.next];
					this.next = (this.next + 1) % this.order.length;
					Batch batch = poll(lane);
					if (batch != null) {
						wakeAnother();
						return batch;
					}
				}
				if (left <= 0) {
					return NOTHING;
				}
				left = awaitWork(left);
			}
			return null;
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * A signal that coincides with the timeout is not lost, because {@link #take} checks
	 * the lanes again before it returns.
	 */
	private long awaitWork(long nanos) throws InterruptedException {
		Condition work = this.mutex.newCondition();
		this.idle.push(work);
		try {
			return work.awaitNanos(nanos);
		}
		finally {
			this.idle.remove(work);
		}
	}

	private void wakeOne() {
		Condition work = this.idle.poll();
		if (work != null) {
			work.signal();
		}
	}

	/** One wakes the next, so that no more wake up than there is work for. */
	private void wakeAnother() {
		for (Track track : this.tracks.values()) {
			if (!track.waiting.isEmpty() && hasRoom(track)) {
				wakeOne();
				return;
			}
		}
	}

	private @Nullable Batch poll(Lane lane) {
		Track track = this.tracks.get(lane);
		if (track.waiting.isEmpty() || !hasRoom(track)) {
			return null;
		}
		// A skipped operation waits for its row, but does not overtake older operations.
		String awaited = track.waiting.stream()
			.filter((each) -> !each.isDone() && !this.busy.contains(each.id()))
			.reduce((a, b) -> (a.deadline() - b.deadline() <= 0) ? a : b)
			.filter((each) -> each.skipped)
			.map(Operation::id)
			.orElse(null);
		Queue<Operation<?>> queue = track.waiting;
		List<Operation<?>> batch = new ArrayList<>();
		List<Operation<?>> later = new ArrayList<>();
		Set<String> keys = new HashSet<>();
		while (batch.size() < lane.most() && !queue.isEmpty() && (batch.isEmpty() || !batch.get(0).isAlone())) {
			Operation<?> operation = queue.remove();
			if (operation.isDone()) {
				continue;
			}
			boolean fits = (batch.isEmpty() || !operation.isAlone())
					&& (awaited == null || awaited.equals(operation.id()));
			boolean joins = !lane.isQuick() && keys.contains(operation.id());
			if (fits && (joins || this.busy.add(operation.id()))) {
				keys.add(operation.id());
				batch.add(operation);
			}
			else {
				later.add(operation);
			}
		}
		if (!later.isEmpty()) {
			later.addAll(queue);
			queue.clear();
			queue.addAll(later);
		}
		if (batch.isEmpty()) {
			return null;
		}
		Lane used = (this.savesTransactions && !batch.get(0).isAlone()) ? joinShares(lane, batch, keys) : lane;
		batch.sort(Comparator.comparing(Operation::id));
		this.tracks.get(used).underWay++;
		return new Batch(used, batch);
	}

	/**
	 * Lets the releases and the requests of a lock share a batch, with the releases
	 * first. That batch may wait for the row, so it must not occupy {@link Lane#SHARES}.
	 * @return the lane in which the batch runs
	 */
	private Lane joinShares(Lane lane, List<Operation<?>> batch, Set<String> keys) {
		if (lane == Lane.LOOK) {
			batch.addAll(0, remove(Lane.SHARES, keys));
		}
		boolean mayJoin = lane == Lane.SHARES && keys.size() == 1 && hasRoom(this.tracks.get(Lane.LOOK));
		return (mayJoin && batch.addAll(remove(Lane.LOOK, keys))) ? Lane.LOOK : lane;
	}

	/** Removes and returns up to one batch of the operations for the given keys. */
	private List<Operation<?>> remove(Lane lane, Set<String> keys) {
		List<Operation<?>> removed = new ArrayList<>();
		this.tracks.get(lane).waiting.removeIf((operation) -> removed.size() < lane.most() && !operation.isAlone()
				&& keys.contains(operation.id()) && removed.add(operation));
		return removed;
	}

	/**
	 * Takes note that a batch is no longer under way. The thread comes for the next one
	 * itself.
	 */
	void ended(Batch batch) {
		this.mutex.lock();
		try {
			this.tracks.get(batch.lane()).underWay--;
			// This loop allocates nothing, so a full heap leaves no key busy.
			for (int i = 0; i < batch.operations().size(); i++) {
				this.busy.remove(batch.operations().get(i).id());
			}
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Ends all waiting.
	 */
	void close() {
		this.mutex.lock();
		try {
			this.closed = true;
			this.tracks.values().forEach((track) -> track.waiting.clear());
			this.idle.forEach(Condition::signal);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * One lane.
	 */
	private static final class Track {

		final Queue<Operation<?>> waiting = new ArrayDeque<>();

		final int window;

		int underWay;

		Track(int window) {
			this.window = window;
		}

	}

	/**
	 * Operations that share a transaction.
	 *
	 * @param lane what they have in common
	 * @param operations sorted by key; of different locks if the lane is a quick one
	 */
	record Batch(Lane lane, List<Operation<?>> operations) {
	}

}
