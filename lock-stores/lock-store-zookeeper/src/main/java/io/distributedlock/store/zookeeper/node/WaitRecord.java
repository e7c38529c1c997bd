package io.distributedlock.store.zookeeper.node;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

import io.distributedlock.spi.AttemptId;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * What the node of a key says that is waited for, reserved or cooling. It is written only
 * under the version that it was read with.
 * <p>
 * As long as there is nothing in it but waiters that want to be alone, it has its short
 * form. A JVM refuses a form that it does not know, and so keeps away from keys that are
 * in use in a way that it does not understand.
 *
 * @param state what keeps the key from being granted, apart from a holder
 * @param whom for whom it is reserved, or null
 * @param time how long the state lasts
 * @param stamp tells one such state from the next
 * @param queue who waits, first one first
 * @param shares who shares the key, all of one kind; only while nobody has it alone
 */
public record WaitRecord(State state, @Nullable Entry whom, Duration time, String stamp, List<Entry> queue,
		List<ShareRecord> shares) {

	public static final WaitRecord EMPTY = new WaitRecord(State.NONE, null, Duration.ZERO, "-", List.of(), List.of());

	public WaitRecord {
		queue = List.copyOf(queue);
		shares = List.copyOf(shares);
	}

	public boolean isEmpty() {
		return this.state == State.NONE && this.queue.isEmpty() && this.shares.isEmpty();
	}

	/** Tells whether more wait, or share the key, than there. */
	public boolean isLargerThan(WaitRecord other) {
		return this.queue.size() + this.shares.size() > other.queue.size() + other.shares.size();
	}

	public boolean isReservedFor(AttemptId attempt) {
		return this.state == State.RESERVED && this.whom != null && this.whom.attempt().equals(attempt);
	}

	// Who waits

	/** Returns the place of a JVM's callers that want to be alone, in whatever order. */
	public @Nullable Entry entry(String instance) {
		return find((entry) -> entry.instance().equals(instance) && entry.kind().equals(LockKind.ALONE));
	}

	/** Returns the place in which an attempt waits. */
	public @Nullable Entry entry(String instance, AttemptId attempt) {
		return find((entry) -> entry.instance().equals(instance) && entry.attempt().equals(attempt));
	}

	private @Nullable Entry find(Predicate<Entry> which) {
		for (Entry entry : this.queue) {
			if (which.test(entry)) {
				return entry;
			}
		}
		return null;
	}

	public WaitRecord without(String instance) {
		return drop((entry) -> entry.instance().equals(instance) && entry.kind().equals(LockKind.ALONE));
	}

	public WaitRecord without(String instance, AttemptId attempt) {
		return drop((entry) -> entry.instance().equals(instance) && entry.attempt().equals(attempt));
	}

	public WaitRecord without(String instance, Set<AttemptId> attempts) {
		return drop((entry) -> entry.instance().equals(instance) && attempts.contains(entry.attempt()));
	}

	/** Returns the record without the places of a session that has ended. */
	public WaitRecord withoutSession(String session) {
		return drop((entry) -> entry.session().equals(session));
	}

	private WaitRecord drop(Predicate<Entry> which) {
		return withQueue(this.queue.stream().filter(which.negate()).toList());
	}

	public WaitRecord withQueue(List<Entry> queue) {
		return new WaitRecord(this.state, this.whom, this.time, this.stamp, queue, this.shares);
	}

	/**
	 * Returns the record with an entry in it: whoever has a place keeps it, whatever the
	 * attempt.
	 */
	public WaitRecord with(Entry entry) {
		return with(List.of(entry));
	}

	/** Returns the record with several entries in it, like {@link #with(Entry)}. */
	public WaitRecord with(List<Entry> entries) {
		Map<String, Entry> places = new LinkedHashMap<>();
		this.queue.forEach((entry) -> places.put(entry.place(), entry));
		entries.forEach((entry) -> places.merge(entry.place(), entry, (old, now) -> new Entry(now.instance(),
				now.attempt(), now.session(), old.since(), old.refreshed() + 1, now.kind())));
		return withQueue(List.copyOf(places.values()));
	}

	// What keeps it from being granted

	/** Returns the record for a key that nobody has alone. */
	public WaitRecord released() {
		return new WaitRecord(State.NONE, null, Duration.ZERO, "-", this.queue, this.shares);
	}

	/** Returns the record for a key that is kept for an entry, which leaves the queue. */
	WaitRecord reserved(Entry next, Duration time) {
		return new WaitRecord(State.RESERVED, next, time, AttemptId.random().toString(), this.queue, this.shares)
			.drop((entry) -> entry.place().equals(next.place()));
	}

	public WaitRecord cooling(Duration time) {
		return new WaitRecord(State.COOLING, null, time, WindowStamp.create(), this.queue, this.shares);
	}

	/**
	 * Keeps the key for those in the queue whose turn it is: for the first, or for all at
	 * the front that can share it. What was granted, kept or cooling and is no more has
	 * to be gone from the record, and nobody may hold the key alone.
	 */
	public Served serve(Duration reservation) {
		WaitRecord record = this;
		List<Entry> served = new ArrayList<>();
		while (record.state == State.NONE && !record.queue.isEmpty()) {
			Entry next = record.queue.get(0);
			if (!record.hasRoom(next.kind())) {
				break;
			}
			record = next.kind().isShared() ? record.withQueue(record.queue.subList(1, record.queue.size()))
				.with(ShareRecord.reserved(next, reservation)) : record.reserved(next, reservation);
			served.add(next);
		}
		return new Served(record, served);
	}

	// Shares

	/** Tells whether there is room for one more, or for one alone. */
	boolean hasRoom(LockKind kind) {
		if (this.shares.isEmpty()) {
			return true;
		}
		LockKind.Form form = this.shares.get(0).kind().form();
		return kind.isShared() && kind.form() == form
				&& (form == LockKind.Form.READERS || this.shares.size() < kind.limit());
	}

	public @Nullable ShareRecord share(AttemptId attempt) {
		for (ShareRecord share : this.shares) {
			if (share.attempt().equals(attempt)) {
				return share;
			}
		}
		return null;
	}

	/** Returns the share that an attempt holds, as a grant has to find it, or null. */
	public @Nullable HeldRecord heldShare(AttemptId attempt) {
		ShareRecord share = share(attempt);
		return (share != null && share.isHeld()) ? share.asHeld() : null;
	}

	/** Returns the share that may last longest, or null. */
	public @Nullable ShareRecord lastShare() {
		return this.shares.stream().max(Comparator.comparing(ShareRecord::time)).orElse(null);
	}

	/** Returns the token that the readers have who share the key, or zero. */
	public long tokenOfReaders() {
		return this.shares.stream()
			.filter((share) -> share.isHeld() && share.kind().equals(LockKind.READERS))
			.mapToLong(ShareRecord::token)
			.max()
			.orElse(0);
	}

	/** Returns the record with a share, which replaces one of the same attempt. */
	public WaitRecord with(ShareRecord share) {
		List<ShareRecord> changed = new ArrayList<>(withoutShare(share.attempt()).shares);
		changed.add(share);
		return withShares(changed);
	}

	public WaitRecord withoutShare(AttemptId attempt) {
		return keepShares((share) -> !share.attempt().equals(attempt));
	}

	public WaitRecord keepShares(Predicate<ShareRecord> which) {
		return withShares(this.shares.stream().filter(which).toList());
	}

	public WaitRecord withShares(List<ShareRecord> shares) {
		return new WaitRecord(this.state, this.whom, this.time, this.stamp, this.queue, shares);
	}

	/** Returns the stamps and durations of the reservations. */
	public Map<String, Duration> reservations() {
		return times(State.RESERVED, ShareRecord.State.RESERVED);
	}

	/** Returns the stamps and durations of the kept lock or the kept shares. */
	public Map<String, Duration> windows() {
		return times(State.COOLING, ShareRecord.State.COOLING);
	}

	private Map<String, Duration> times(State ofLock, ShareRecord.State ofShare) {
		Map<String, Duration> times = new LinkedHashMap<>();
		if (this.state == ofLock) {
			times.put(this.stamp, this.time);
		}
		this.shares.stream()
			.filter((share) -> share.state() == ofShare)
			.forEach((share) -> times.put(share.stamp(), share.time()));
		return times;
	}

	/** Returns the record without the given reservations and windows. */
	public WaitRecord withoutStamps(Set<String> stamps) {
		return (stamps.contains(this.stamp) ? released() : this)
			.keepShares((share) -> share.isHeld() || !stamps.contains(share.stamp()));
	}

	// Text

	private boolean needsLaterForm() {
		return !this.shares.isEmpty() || (this.whom != null && !this.whom.kind().equals(LockKind.ALONE))
				|| this.queue.stream().anyMatch((entry) -> !entry.kind().equals(LockKind.ALONE));
	}

	public byte[] bytes() {
		StringBuilder text = new StringBuilder(64 + 96 * (this.queue.size() + this.shares.size()));
		text.append(needsLaterForm() ? "2 " : "1 ")
			.append(this.state)
			.append(' ')
			.append(this.time.toMillis())
			.append(' ')
			.append(this.stamp)
			.append('\n');
		if (this.whom != null) {
			this.whom.append(text);
		}
		this.queue.forEach((entry) -> entry.append(text));
		this.shares.forEach((share) -> share.append(text));
		return text.toString().getBytes(StandardCharsets.US_ASCII);
	}

	public static WaitRecord parse(byte[] data, Stat stat) {
		String[] lines = NodeText.of(data).split("\n");
		String[] head = NodeText.laterFields(lines[0], 4);
		try {
			State state = State.valueOf(head[1]);
			List<Entry> entries = new ArrayList<>();
			List<ShareRecord> shares = new ArrayList<>();
			for (int i = 1; i < lines.length; i++) {
				if (ShareRecord.isIn(lines[i])) {
					shares.add(ShareRecord.parse(lines[i], stat));
				}
				else {
					entries.add(Entry.parse(lines[i], stat));
				}
			}
			Entry whom = (state == State.RESERVED) ? entries.remove(0) : null;
			return new WaitRecord(state, whom, Duration.ofMillis(Long.parseLong(head[2])),
					WindowStamp.filled(head[3], stat.getMtime()), entries, shares);
		}
		catch (IllegalArgumentException | IndexOutOfBoundsException ex) {
			throw NodeText.foreign(ex);
		}
	}

	/**
	 * Returns the record as it is read after it was written.
	 * @param stat of a node that was written in the same transaction
	 */
	public WaitRecord asRead(Stat stat) {
		return new WaitRecord(this.state, this.whom, this.time, WindowStamp.filled(this.stamp, stat.getMtime()),
				this.queue.stream().map((entry) -> entry.filled(stat.getMtime())).toList(),
				this.shares.stream().map((share) -> share.filled(stat)).toList());
	}

	/**
	 * What came of serving.
	 *
	 * @param record the record with their reservations
	 * @param whom who was served, empty if nobody
	 */
	public record Served(WaitRecord record, List<Entry> whom) {
	}

	/**
	 * What keeps a key from being granted.
	 */
	public enum State {

		/** Nothing but its holder, if it has one. */
		NONE,

		/** It is kept for a waiter. */
		RESERVED,

		/** Nobody is to have it for some time. */
		COOLING

	}

	/**
	 * A place in the queue.
	 *
	 * @param instance the JVM
	 * @param attempt its latest attempt
	 * @param session name of the session whose inbox it reads
	 * @param since when it came, by ZooKeeper's clock, in milliseconds; zero in what has
	 * just come, which readers take for the time of the write
	 * @param refreshed how often it has shown itself since
	 * @param kind how it wants the key
	 */
	public record Entry(String instance, AttemptId attempt, String session, long since, int refreshed, LockKind kind) {

		public Entry(String instance, AttemptId attempt, String session, long since, int refreshed) {
			this(instance, attempt, session, since, refreshed, LockKind.ALONE);
		}

		/** Returns whose place it is; nobody has two. */
		public String place() {
			if (this.kind.equals(LockKind.ALONE)) {
				return this.instance;
			}
			return this.instance + ' ' + (this.kind.isSingle() ? this.attempt : this.kind.text());
		}

		private void append(StringBuilder text) {
			text.append(this.kind.equals(LockKind.ALONE) ? "1 " : "2 " + this.kind.text() + ' ')
				.append(this.instance)
				.append(' ')
				.append(this.attempt)
				.append(' ')
				.append(this.session)
				.append(' ')
				.append(this.since)
				.append(' ')
				.append(this.refreshed)
				.append('\n');
		}

		private static Entry parse(String line, Stat stat) {
			boolean later = line.startsWith("2 ");
			String[] fields = later ? NodeText.laterFields(line, 7) : NodeText.fields(line, 6);
			int at = later ? 2 : 1;
			long since = Long.parseLong(fields[at + 3]);
			return new Entry(fields[at], AttemptId.parse(fields[at + 1]), fields[at + 2], since,
					Integer.parseInt(fields[at + 4]), later ? LockKind.parse(fields[1]) : LockKind.ALONE)
				.filled(stat.getMtime());
		}

		/** Returns the entry with the time at which it came, if that was not known. */
		private Entry filled(long timeOfWrite) {
			return (this.since != 0) ? this
					: new Entry(this.instance, this.attempt, this.session, timeOfWrite, this.refreshed, this.kind);
		}

		/** Tells whether this is the same, not refreshed since. */
		public String version() {
			return this.instance + ' ' + this.attempt + ' ' + this.since + ' ' + this.refreshed;
		}

	}

}
