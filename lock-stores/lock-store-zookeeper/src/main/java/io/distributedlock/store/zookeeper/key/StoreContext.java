package io.distributedlock.store.zookeeper.key;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.State;
import io.distributedlock.store.zookeeper.session.Failures;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionContext;
import io.distributedlock.store.zookeeper.session.SessionKeeper;
import io.distributedlock.store.zookeeper.session.StoreLog;
import io.distributedlock.store.zookeeper.session.StoreSettings;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;

/**
 * What the commands of one store share: what this JVM holds and waits for, what it knows
 * of the buckets, and how the two change together.
 */
public final class StoreContext {

	private static final long TAKE_BACK_SECONDS = 1;

	private final SessionContext base;

	private final HolderNodes holders;

	private final Buckets buckets;

	private final BucketCapacity capacity;

	private final EndedSessions endedSessions;

	private final KeptWindows windows;

	private final DeadlineWatch deadlines;

	private final Grants grants = new Grants(this);

	private final CommandQueues commands = new CommandQueues();

	private final Observations observations = new Observations();

	private volatile @Nullable SignalReceiver receiver;

	private volatile boolean closed;

	public StoreContext(SessionContext base) {
		this.base = base;
		this.holders = new HolderNodes(base.layout(), base.acl());
		this.buckets = new Buckets(base);
		this.capacity = new BucketCapacity(base);
		this.endedSessions = new EndedSessions(base.settings().tickTime());
		this.windows = new KeptWindows(base.timer(), base.settings().tickTime());
		this.deadlines = new DeadlineWatch("lock-zookeeper-deadlines", StoreLog.logger().getName(),
				base.failures()::timedOut, base.failures()::closed);
		this.deadlines.start();
		base.timer().scheduleWithFixedDelay(this.observations::sweep, 10, 10, TimeUnit.SECONDS);
	}

	public StoreSettings settings() {
		return this.base.settings();
	}

	public StoreOptions options() {
		return settings().options();
	}

	public Layout layout() {
		return this.base.layout();
	}

	public Failures failures() {
		return this.base.failures();
	}

	public List<ACL> acl() {
		return this.base.acl();
	}

	public ScheduledThreadPoolExecutor timer() {
		return this.base.timer();
	}

	DeadlineWatch deadlines() {
		return this.deadlines;
	}

	public HolderNodes holders() {
		return this.holders;
	}

	public Buckets buckets() {
		return this.buckets;
	}

	public BucketCapacity capacity() {
		return this.capacity;
	}

	public EndedSessions endedSessions() {
		return this.endedSessions;
	}

	public KeptWindows windows() {
		return this.windows;
	}

	public Grants grants() {
		return this.grants;
	}

	public boolean isClosed() {
		return this.closed;
	}

	// Commands of one key

	public @Nullable LocalKey local(String keyId) {
		return this.commands.local(keyId);
	}

	public <R> CompletableFuture<R> submit(KeyTask<R> task) {
		return this.closed ? CompletableFuture.failedFuture(failures().closed(false)) : this.commands.submit(task);
	}

	public CommandQueues commands() {
		return this.commands;
	}

	/**
	 * What an attempt may have could not be taken back, and others are not to wait until
	 * it can be.
	 */
	void takeBackLater(LockKey key, KeyTask.TakeBack what) {
		timer().schedule(() -> submit(new TakeBackTask(this, key, what)), TAKE_BACK_SECONDS, TimeUnit.SECONDS);
	}

	public void close() {
		this.closed = true;
		timer().shutdownNow();
		this.deadlines.close();
	}

	// What is known of ZooKeeper

	/** Buckets may have been deleted, and count from the start again. */
	void forget() {
		this.buckets.forget();
		this.commands.forgetWritten();
	}

	/**
	 * Returns the record without the waiters that have not shown themselves for long, and
	 * without the shares whose time is over.
	 */
	public WaitRecord living(String keyId, WaitRecord record) {
		Set<String> over = over(keyId, record);
		return record
			.withQueue(record.queue()
				.stream()
				.filter((entry) -> entry.instance().equals(options().instanceId()) || isAlive(keyId, entry))
				.toList())
			.keepShares((share) -> share.isHeld() || !over.contains(share.stamp()));
	}

	public boolean isAlive(String keyId, WaitRecord.Entry entry) {
		return !this.observations.seenFor(keyId + ' ' + entry.place(), entry.version(), options().queueEntryTtl());
	}

	/** Tells whether an attempt waits, and has shown itself a short time ago. */
	public boolean isFresh(LocalKey local, AttemptId attempt, Session session, WaitRecord record) {
		WaitRecord.Entry own = record.entry(options().instanceId(), attempt);
		LocalKey.Place place = local.place(attempt);
		return own != null && place != null && own.session().equals(session.name())
				&& System.nanoTime() - place.refreshed() < options().queueEntryTtl().toNanos() / 4;
	}

	/**
	 * Tells whether a reservation or a cooling time is over, as far as this JVM can see.
	 */
	public boolean isOver(String keyId, WaitRecord record) {
		return record.state() == State.NONE || over(keyId, record).contains(record.stamp());
	}

	private Set<String> over(String keyId, WaitRecord record) {
		Set<String> over = new HashSet<>(this.observations.over(keyId, record.reservations()));
		record.windows().forEach((stamp, window) -> {
			if (this.windows.isObservedFor(stamp, window)) {
				over.add(stamp);
			}
		});
		return over;
	}

	/**
	 * This JVM has made reservations or cooling times, and ends them when they are over.
	 */
	void statesMade(LockKey key, SessionKeeper keeper, WaitRecord before, WaitRecord after) {
		Map<String, Duration> known = before.reservations();
		Map<String, Duration> kept = before.windows();
		over(key.id(), after);
		after.windows().forEach((stamp, window) -> {
			if (!kept.containsKey(stamp)) {
				this.windows.schedule(window, () -> submit(new EndStateTask(this, key, keeper, stamp)));
			}
		});
		after.reservations().forEach((stamp, time) -> {
			if (!known.containsKey(stamp)) {
				timer().schedule(() -> submit(new EndStateTask(this, key, keeper, stamp)), time.toNanos(),
						TimeUnit.NANOSECONDS);
			}
		});
	}

	/** This JVM has a place in the queue, and leaves it if it does not ask again. */
	public void placed(LockKey key, LocalKey local, LocalKey.Place place) {
		local.add(place);
		timer().schedule(() -> {
			if (local.place(place.attempt()) == place) {
				submit(new LeaveTask(this, key, place));
			}
		}, options().queueEntryTtl().toNanos(), TimeUnit.NANOSECONDS);
	}

	// Signals

	public void receiver(SignalReceiver receiver) {
		if (this.receiver != null) {
			throw new IllegalStateException("A notification receiver is already registered.");
		}
		this.receiver = receiver;
	}

	/** Tells whether this JVM can be told of its turn. */
	public boolean canBeSignalled(Session session) {
		return this.receiver != null && session.canBeSignalled();
	}

	/** Tells the receiver something, if there is one. */
	void signal(Consumer<SignalReceiver> signal) {
		SignalReceiver known = this.receiver;
		if (known == null || this.closed) {
			return;
		}
		try {
			signal.accept(known);
		}
		catch (RuntimeException ex) {
			StoreLog.logger()
				.warn("The notification receiver failed. Waiting callers acquire the lock when they next poll.", ex);
		}
	}

}
