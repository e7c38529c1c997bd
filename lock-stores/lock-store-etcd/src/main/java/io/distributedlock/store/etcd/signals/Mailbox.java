package io.distributedlock.store.etcd.signals;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.MessagingLockStore.MessageReceiver;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.store.etcd.client.EtcdErrors;
import io.distributedlock.store.etcd.client.StoreLogger;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.Transactions;
import io.distributedlock.store.etcd.records.KeyLayout;

/**
 * What other JVMs tell this one, and the end of its leases: one watch on all keys of its
 * mailbox, whatever the number of locks it waits for. Signals are written in the
 * transaction that they tell of; {@link MessageSender} come the same way.
 * <p>
 * If the watch ends, whatever the reason (a connection that was lost, no leader, a token
 * or permission that no longer counts), it is made again from where it ended, and whoever
 * waits is told to ask again, since messages may have been missed. This is not left to
 * the client, which makes some watches again, leaves others without a word, and keeps
 * streams that were refused.
 * <p>
 * One watch is made at a time: the next only after the {@link Listener} of the last has
 * ended, which happens once.
 */
public final class Mailbox {

	private static final Logger logger = LoggerFactory.getLogger(StoreLogger.NAME);

	private static final String RESERVED = "R";

	private static final String REVOKED = "V";

	private static final long SHORTEST_PAUSE = 50_000_000;

	private static final long LONGEST_PAUSE = 1_000_000_000;

	/** A question without an answer is asked again after this many seconds. */
	private static final int PATIENCE = 10;

	/** Needs the same permission as the watch. */
	private static final GetOption QUESTION = GetOption.builder().isPrefix(true).withCountOnly(true).build();

	private final Watch watch;

	private final Transactions transactions;

	private final EtcdErrors errors;

	private final ByteSequence place;

	private final ByteSequence messageKeys;

	private final Timers timers;

	private final Receiver receiver;

	private final CompletableFuture<Void> first = new CompletableFuture<>();

	private volatile @Nullable SignalReceiver signals;

	private volatile @Nullable MessageReceiver messages;

	private volatile boolean open;

	private volatile boolean closed;

	private volatile @Nullable String trouble;

	private volatile @Nullable Listener current;

	private volatile long pause = SHORTEST_PAUSE;

	/** The first revision that was not seen, 0 for whatever comes from now on. */
	private volatile long unseen;

	public Mailbox(Watch watch, Transactions transactions, EtcdErrors errors, KeyLayout layout, String instance,
			Timers timers, Receiver receiver) {
		this.watch = watch;
		this.transactions = transactions;
		this.errors = errors;
		this.place = layout.mailbox(instance);
		this.messageKeys = KeyLayout.bytes(layout.messages(instance));
		this.timers = timers;
		this.receiver = receiver;
	}

	public static ByteSequence reserved(LockKey key, AttemptId attempt) {
		return KeyLayout.bytes(RESERVED + " " + key.id() + " " + attempt);
	}

	public static ByteSequence revoked(LockKey key, AttemptId attempt) {
		return KeyLayout.bytes(REVOKED + " " + key.id() + " " + attempt);
	}

	/**
	 * Begins to watch, and waits for a while until etcd has confirmed it.
	 */
	public void subscribe(SignalReceiver signals, Duration timeout) {
		this.signals = signals;
		listen();
		try {
			this.first.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		catch (ExecutionException | TimeoutException ex) {
			logger.warn("etcd did not confirm the watch for lock notifications within {} ms."
					+ " Waiting callers poll until it is confirmed.", timeout.toMillis());
		}
	}

	/**
	 * Tells whether messages arrive.
	 */
	public boolean isOpen() {
		return this.open;
	}

	public @Nullable String trouble() {
		return this.trouble;
	}

	public @Nullable SignalReceiver signals() {
		return this.signals;
	}

	public void receiveMessages(MessageReceiver receiver) {
		if (this.messages != null) {
			throw new IllegalStateException("A message receiver is already registered.");
		}
		this.messages = receiver;
	}

	/**
	 * Asks for what it wants to watch, and watches when there was an answer. So the
	 * client has a token that counts, and the permission is there: the stream of a watch
	 * that is refused stays open as long as the connection. The first watch needs no such
	 * question, since the client has just fetched its token, and a start waits for it.
	 */
	private void watchAgain() {
		if (this.closed) {
			return;
		}
		this.transactions.read(Op.get(this.place, QUESTION))
			.orTimeout(PATIENCE, TimeUnit.SECONDS)
			.whenComplete((answer, failure) -> {
				if (failure != null) {
					interrupted(failure);
					again();
				}
				else {
					listen();
				}
			});
	}

	private void listen() {
		Listener listener = new Listener();
		this.current = listener;
		WatchOption option = WatchOption.builder()
			.isPrefix(true)
			.withCreateNotify(true)
			.withRequireLeader(true)
			.withRevision(this.unseen)
			.build();
		try {
			listener.watcher.complete(this.watch.watch(this.place, option, listener));
		}
		catch (RuntimeException ex) {
			listener.end(ex);
		}
		if (this.closed) {
			listener.close();
		}
	}

	private void again() {
		this.timers.after(this.pause, this::watchAgain);
		this.pause = Math.min(2 * this.pause, LONGEST_PAUSE);
	}

	private void interrupted(@Nullable Throwable failure) {
		this.open = false;
		if (failure instanceof CompactedException) {
			this.unseen = 0;
		}
		if (failure != null) {
			this.trouble = "Lock notifications are not arriving, so waiting callers poll. "
					+ this.errors.translateRead(failure).getMessage();
			logger.debug("The watch for lock notifications was interrupted", failure);
		}
	}

	private void received(WatchResponse response) {
		if (response.isCreatedNotify()) {
			this.open = true;
			this.trouble = null;
			this.pause = SHORTEST_PAUSE;
			if (this.unseen == 0) {
				this.unseen = response.getHeader().getRevision() + 1;
			}
			SignalReceiver known = this.signals;
			if (!this.first.complete(null) && known != null) {
				known.resumed();
			}
		}
		for (WatchEvent event : response.getEvents()) {
			try {
				received(event);
			}
			catch (RuntimeException ex) {
				logger.error("A notification from etcd could not be handled: {}", event.getKeyValue().getKey(), ex);
			}
			this.unseen = event.getKeyValue().getModRevision() + 1;
		}
	}

	private void received(WatchEvent event) {
		KeyValue stored = event.getKeyValue();
		if (event.getEventType() == WatchEvent.EventType.DELETE) {
			this.receiver.deleted(stored.getKey());
			return;
		}
		if (stored.getKey().startsWith(this.messageKeys)) {
			MessageReceiver receiver = this.messages;
			if (receiver != null) {
				receiver.message(KeyLayout.text(stored.getValue()));
			}
			return;
		}
		String[] parts = KeyLayout.text(stored.getValue()).split(" ");
		SignalReceiver known = this.signals;
		if (parts.length < 3 || known == null) {
			return;
		}
		AttemptId attempt = AttemptId.parse(parts[2]);
		if (parts[0].equals(RESERVED)) {
			this.receiver.reserved(attempt, stored.getModRevision());
			known.reserved(parts[1], attempt);
		}
		else if (parts[0].equals(REVOKED)) {
			this.receiver.revoked(attempt);
			known.revoked(parts[1], attempt);
		}
	}

	public void close() {
		this.closed = true;
		this.open = false;
		Listener known = this.current;
		if (known != null) {
			known.close();
		}
	}

	/**
	 * Hears of one watch until its first failure.
	 */
	private final class Listener implements Watch.Listener {

		private final CompletableFuture<Watch.Watcher> watcher = new CompletableFuture<>();

		private final AtomicBoolean ended = new AtomicBoolean();

		@Override
		public void onNext(WatchResponse response) {
			if (!this.ended.get()) {
				received(response);
			}
		}

		@Override
		public void onError(Throwable failure) {
			end(failure);
		}

		@Override
		public void onCompleted() {
			end(null);
		}

		private void end(@Nullable Throwable failure) {
			if (this.ended.compareAndSet(false, true) && !Mailbox.this.closed) {
				interrupted(failure);
				// Not at once: the client is in the middle of giving it up itself.
				Mailbox.this.timers.soon(this::close);
				again();
			}
		}

		private void close() {
			this.watcher.thenAccept(Watch.Watcher::close);
		}

	}

	/**
	 * Learns what signals say, before anybody else does.
	 */
	public interface Receiver {

		/** A lock is reserved for an attempt since a revision. */
		void reserved(AttemptId attempt, long revision);

		/** A grant was ended by force. */
		void revoked(AttemptId attempt);

		/** A key of the mailbox is gone. */
		void deleted(ByteSequence key);

	}

}
