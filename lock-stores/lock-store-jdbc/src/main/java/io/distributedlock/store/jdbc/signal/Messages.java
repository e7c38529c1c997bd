package io.distributedlock.store.jdbc.signal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.MessagingLockStore.MessageReceiver;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.PollingSessions;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.MessageTable;
import io.distributedlock.store.jdbc.sql.MessageTable.Mail;
import io.distributedlock.store.jdbc.sql.MessageTable.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Messages from JVM to JVM, by which deadlocks are found. PostgreSQL notifies; for the
 * other databases, and while this JVM does not listen, they are put into a table and
 * polled for.
 * <p>
 * One thread does both on one connection, so that the answer to a message goes out on the
 * visit that comes next anyway. It is started by a message, or a wait that may be part of
 * a deadlock, and ends when nobody has sent and no message was expected for a while: in a
 * JVM whose callers hold nothing while they wait for long it never runs.
 * <p>
 * It asks every {@value #SHORTEST_MILLIS} ms when there is a new wait or a message has
 * come, and more seldom from then on, down to every {@value #LONGEST_MILLIS} ms, until
 * {@link MessageReceiver#expectsMessages()} says no.
 * <p>
 * Nothing of what is lost here is missed: who looks for a deadlock sends again. What is
 * not read is removed by the one that sent it after a short time, and if that one died,
 * with the entries of waiters that are gone.
 */
public final class Messages implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(Messages.class);

	private static final int SHORTEST_MILLIS = 10;

	private static final int LONGEST_MILLIS = 50;

	private static final long SHORTEST = SHORTEST_MILLIS * 1_000_000L;

	private static final long LONGEST = LONGEST_MILLIS * 1_000_000L;

	private static final long AFTER_FAILURE = 500_000_000;

	/** How long a message is of use. */
	private static final Duration LIFE = Duration.ofSeconds(2);

	/** How many may wait to be sent; what is above that is dropped. */
	private static final int MOST = 256;

	private final PollingSessions sessions;

	private final LockTables tables;

	private final MessageTable table;

	private final ServerClock clock;

	private final StoreOptions options;

	private final String store;

	private final BooleanSupplier notified;

	private final long idle;

	private final ReentrantLock mutex = new ReentrantLock();

	private final Condition wake = this.mutex.newCondition();

	private final Deque<Outgoing> outgoing = new ArrayDeque<>();

	/** Rows that were written, and when. Used by the thread alone. */
	private final Deque<Written> written = new ArrayDeque<>();

	private volatile @Nullable MessageReceiver receiver;

	/** Null while there is nothing to do. */
	private @Nullable Thread thread;

	private long failures;

	private volatile boolean closed;

	/** Something has happened since the thread last looked. */
	private boolean news;

	private boolean polling;

	private long pause = SHORTEST;

	/**
	 * Makes the messages of a store.
	 * @param store its name
	 * @param idle after this time without anything to do the thread ends; the next one
	 * has a connection that is alive
	 * @param notified whether this JVM listens, and messages come without being asked for
	 */
	public Messages(Sessions sessions, LockTables tables, ServerClock clock, StoreOptions options, String store,
			Duration idle, BooleanSupplier notified) {
		this.sessions = new PollingSessions(sessions);
		this.tables = tables;
		this.table = new MessageTable(tables.names());
		this.clock = clock;
		this.options = options;
		this.store = store;
		this.idle = idle.toNanos();
		this.notified = notified;
	}

	public void receiver(MessageReceiver receiver) {
		if (this.receiver != null) {
			throw new IllegalStateException("A message receiver is already registered.");
		}
		this.receiver = receiver;
	}

	/** Begins to ask, unless messages come by themselves. */
	public void expect() {
		if (!this.notified.getAsBoolean()) {
			wakeUp(null);
		}
	}

	public void send(String instance, String text) {
		if (text.length() > MessageTable.LONGEST) {
			throw new IllegalArgumentException("A message of " + text.length()
					+ " characters is too long. The maximum is " + MessageTable.LONGEST + ".");
		}
		// A name that does not fit into a row would fail those that are sent with it.
		if (!text.isEmpty() && instance.length() <= MessageTable.LONGEST_NAME) {
			wakeUp(new Outgoing(new Message(instance, text), System.nanoTime()));
		}
	}

	private void wakeUp(@Nullable Outgoing message) {
		this.mutex.lock();
		try {
			if (this.closed) {
				return;
			}
			if (message != null && this.outgoing.size() < MOST) {
				this.outgoing.add(message);
			}
			// Under contention, a poll for each new wait would load the database.
			if (message == null && this.thread != null && this.polling) {
				return;
			}
			this.news = true;
			this.pause = SHORTEST;
			if (this.thread == null) {
				this.thread = OwnThread.start("distributed-lock-" + this.store + "-messages",
						ThreadRecovery.restarting(this::run, () -> this.closed));
			}
			this.wake.signal();
		}
		finally {
			this.mutex.unlock();
		}
	}

	/** A message came by notification. */
	public void received(String text) {
		MessageReceiver current = this.receiver;
		if (current == null) {
			return;
		}
		try {
			current.message(text);
		}
		catch (RuntimeException ex) {
			logger.debug("A message from another instance could not be handled", ex);
		}
	}

	private void run() {
		while (true) {
			List<Message> messages = new ArrayList<>();
			this.mutex.lock();
			try {
				await();
				if (this.closed) {
					break;
				}
				if (!this.news && this.written.isEmpty() && !polls()) {
					this.thread = null;
					return;
				}
				long now = System.nanoTime();
				for (Outgoing each = this.outgoing.poll(); each != null; each = this.outgoing.poll()) {
					if (now - each.since() < LIFE.toNanos()) {
						messages.add(each.message());
					}
				}
				this.news = false;
			}
			finally {
				this.mutex.unlock();
			}
			boolean polls = polls();
			if (polls || !messages.isEmpty() || isOverdue(LIFE)) {
				visit(messages, polls, LIFE);
			}
		}
		if (!this.written.isEmpty()) {
			visit(List.of(), false, Duration.ZERO);
		}
	}

	private boolean polls() {
		MessageReceiver current = this.receiver;
		return current != null && !this.notified.getAsBoolean() && current.expectsMessages();
	}

	/** Waits until there is something to do. */
	private void await() {
		Written oldest = this.written.peek();
		long now = System.nanoTime();
		long left = (oldest != null) ? oldest.at() + LIFE.toNanos() - now : this.idle;
		this.polling = polls();
		if (this.polling) {
			left = Math.min(left, ThreadLocalRandom.current().nextLong(this.pause / 2, this.pause + this.pause / 4));
			this.pause = Math.min(LONGEST, this.pause + this.pause / 2);
		}
		try {
			while (!this.news && !this.closed && left > 0) {
				left = this.wake.awaitNanos(left);
			}
		}
		catch (InterruptedException ex) {
			// Nobody interrupts this thread but whoever wants it to look again.
			logger.trace("Woken up", ex);
		}
	}

	/**
	 * Sends, reads, and removes own messages that are older than some time.
	 */
	private void visit(List<Message> messages, boolean polls, Duration age) {
		try (Session session = this.sessions.open(System.nanoTime() + this.options.commandTimeout().toNanos())) {
			Connection connection = session.connection();
			if (!messages.isEmpty()) {
				send(connection, messages);
			}
			if (polls) {
				read(connection);
			}
			while (isOverdue(age)) {
				this.table.delete(connection, this.written.element().rows());
				this.written.remove();
			}
			this.failures = 0;
		}
		catch (SQLException | RuntimeException ex) {
			Poller.logFailure(this.tables, ++this.failures, "deadlocks between instances", ex);
			rest();
		}
	}

	private void send(Connection connection, List<Message> messages) throws SQLException {
		if (this.tables.dialect().sql().supportsNotifications()) {
			Notifications.sendMessages(connection, this.tables.names(), messages);
			if (this.notified.getAsBoolean()) {
				return;
			}
		}
		long now = this.clock.at(System.nanoTime());
		if (now == 0) {
			now = this.tables.now(connection);
		}
		this.written
			.add(new Written(this.table.insert(connection, messages, now, now + TimeUnit.MICROSECONDS.convert(LIFE)),
					System.nanoTime()));
	}

	private void read(Connection connection) throws SQLException {
		Mail mail = this.table.read(connection, this.options.instanceId());
		if (!mail.texts().isEmpty()) {
			mail.texts().forEach(this::received);
			this.table.delete(connection, mail.rows());
			this.mutex.lock();
			try {
				this.pause = SHORTEST;
			}
			finally {
				this.mutex.unlock();
			}
		}
	}

	/** Tells whether there are rows that nobody needs any more. */
	private boolean isOverdue(Duration age) {
		Written oldest = this.written.peek();
		return oldest != null && System.nanoTime() - oldest.at() >= age.toNanos();
	}

	/** After a failure the next try may as well wait. */
	private void rest() {
		this.mutex.lock();
		try {
			long left = AFTER_FAILURE;
			while (left > 0 && !this.closed) {
				left = this.wake.awaitNanos(left);
			}
		}
		catch (InterruptedException ex) {
			logger.trace("Woken up", ex);
		}
		finally {
			this.mutex.unlock();
		}
	}

	@Override
	public void close() {
		Thread last;
		this.mutex.lock();
		try {
			this.closed = true;
			this.wake.signal();
			last = this.thread;
		}
		finally {
			this.mutex.unlock();
		}
		try {
			if (last != null) {
				last.join(200);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * A message that is to be sent.
	 *
	 * @param message to whom, and what
	 * @param since when it was to be sent
	 */
	private record Outgoing(Message message, long since) {
	}

	/**
	 * Rows of messages.
	 *
	 * @param rows their names
	 * @param at when they were written
	 */
	private record Written(List<Object[]> rows, long at) {
	}

}
