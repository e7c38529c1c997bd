package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.InspectableLockStore;
import io.distributedlock.spi.MessagingLockStore;
import io.distributedlock.spi.MultiLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.spi.StoreBuilder;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.spi.internal.SequentialStore;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.etcd.attempts.Reservations;
import io.distributedlock.store.etcd.attempts.TrackedAttempts;
import io.distributedlock.store.etcd.client.EtcdErrors;
import io.distributedlock.store.etcd.client.Heartbeat;
import io.distributedlock.store.etcd.client.InlineCalls;
import io.distributedlock.store.etcd.client.RevisionGuard;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.client.StoreLogger;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.Transactions;
import io.distributedlock.store.etcd.client.WindowLeases;
import io.distributedlock.store.etcd.commands.AcquireOperation;
import io.distributedlock.store.etcd.commands.Context;
import io.distributedlock.store.etcd.commands.EndOperation;
import io.distributedlock.store.etcd.commands.ExclusiveScripts;
import io.distributedlock.store.etcd.commands.ExtendOperation;
import io.distributedlock.store.etcd.commands.Housekeeping;
import io.distributedlock.store.etcd.commands.InspectOperation;
import io.distributedlock.store.etcd.commands.KeptWindows;
import io.distributedlock.store.etcd.commands.ReleaseOperation;
import io.distributedlock.store.etcd.commands.RemoveOperation;
import io.distributedlock.store.etcd.commands.RenewBatch;
import io.distributedlock.store.etcd.commands.Scripts;
import io.distributedlock.store.etcd.commands.ShareRenewBatch;
import io.distributedlock.store.etcd.commands.ShareScripts;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.signals.Mailbox;
import io.distributedlock.store.etcd.signals.MessageSender;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;

/**
 * Locks in etcd (3.4 or later), one node or a cluster.
 * <p>
 * <b>The record.</b> A lock that is not free has one key, its record: who holds it, for
 * whom it is reserved, or that it is cooling. Every change is one transaction on the
 * condition that the record's revision is the one that the change was decided upon. A
 * revision is never used twice, so nobody can change what he has not seen, however late
 * his request arrives. Fencing tokens are the revision of the write that granted, times
 * 1024: they rise over all keys, and over restarts of etcd.
 * <p>
 * <b>The queue.</b> A waiting JVM has one key in the queue of a lock, in order of
 * creation. Who joins also marks the record, once for each of its versions; so a holder
 * that releases by the version it remembers finds out. Releasing puts the next waiter's
 * name into the record, takes its entry away, and leaves a message in that JVM's mailbox,
 * in the same transaction. The message is a hint; the claim is again a transaction on the
 * record's revision.
 * <p>
 * <b>The end of things.</b> There is no clock that all could read. While a JVM lives, it
 * ends itself what was not renewed, by its own monotonic clock and on the condition that
 * nothing changed. When it does not, its leases end: ttl and two seconds after the last
 * keep-alive, and some 500 ms until etcd notices, so at most about 3.5 s (longer ttls: an
 * eighth) later than the ttl. A reservation may also be ended by anybody who has seen it
 * unchanged for the time of a reservation.
 * <p>
 * <b>Late requests.</b> A transaction that gives this JVM something demands that the
 * marker of its lease is unchanged. If it got no answer, changing the marker makes it
 * ineffective, wherever it is; an attempt is given up by doing so, and then taking away
 * what it has. What nobody gives up is given up by the store after its ttl.
 * <p>
 * Safe for use by many threads. Close it when done; the client stays open, it belongs to
 * the application. Clients that were made with {@code waitForReady(false)} fail at once
 * when etcd is away, and say why; others keep requests until it is back.
 */
public final class EtcdLockStore implements SharedLockStore, FairLockStore, SignallingLockStore, InspectableLockStore,
		MultiLockStore, MessagingLockStore, SequentialStore {

	private final String name;

	private final Client client;

	private final Duration commandTimeout;

	private final Context context;

	private final MessageSender messages;

	private final Heartbeat heartbeat;

	private final AtomicBoolean closed = new AtomicBoolean();

	private EtcdLockStore(Builder settings, StoreOptions options) {
		this.name = settings.name;
		this.client = settings.client;
		this.commandTimeout = options.commandTimeout();
		KeyLayout layout = new KeyLayout(settings.prefix);
		EtcdErrors errors = new EtcdErrors(settings.endpoints, settings.prefix);
		Timers timers = new Timers("lock-etcd-" + settings.name);
		Housekeeping housekeeping = new Housekeeping(this.commandTimeout);
		Transactions transactions = new Transactions(this.client.getKVClient(), new RevisionGuard(), errors, timers);
		Sessions sessions = new Sessions(this.client.getLeaseClient(), this.client.getKVClient(), layout,
				options.instanceId(), errors, transactions, timers, this.commandTimeout, settings.leaseIdleTime,
				housekeeping::lost);
		Mailbox mailbox = new Mailbox(this.client.getWatchClient(), transactions, errors, layout, options.instanceId(),
				timers, housekeeping);
		this.heartbeat = new Heartbeat(this.client.getKVClient(), layout.mailbox(options.instanceId()),
				settings.connections, timers);
		this.messages = new MessageSender(this.client.getKVClient(), layout, options.instanceId(), sessions, timers);
		KeptWindows windows = new KeptWindows(
				new WindowLeases(this.client.getLeaseClient(), transactions, errors, timers, this.commandTimeout),
				timers);
		this.context = new Context(layout, options.instanceId(), options.reservation(), options.queueEntryTtl(), errors,
				timers, transactions, sessions, new TrackedAttempts(housekeeping), new Reservations(), windows, mailbox,
				new Scripts(), new DeadlineWatch("lock-etcd-" + settings.name + "-deadlines", StoreLogger.NAME,
						errors::timedOut, errors::closed));
		this.context.deadlines().start();
		housekeeping.start(this.context);
	}

	/**
	 * Starts to configure a store.
	 * @param client the application's client, which stays open when the store is closed
	 * @return a builder with the defaults
	 */
	public static Builder builder(Client client) {
		return new Builder(client);
	}

	/**
	 * Returns a jetcd builder for a client on which an acquisition or a release needs two
	 * thread handoffs fewer than with {@link Client#builder()}. It has an executor and an
	 * interceptor, and otherwise jetcd's defaults. Other calls on the client run on
	 * thread pools as usual. The store also works with any other client.
	 * <p>
	 * Set {@code waitForReady(false)}, so that requests fail during an outage instead of
	 * being executed late. Set {@code keepaliveTime} to 10 s (the minimum in gRPC) and
	 * {@code keepaliveTimeout} to 2 s, because the defaults detect an unresponsive member
	 * only after 40 s. Set {@code keepaliveWithoutCalls(false)}, because etcd closes
	 * connections that are pinged without a call, and the client then pings less and less
	 * often. The store instead sends a small read every 5 s.
	 * @return a new builder, which needs at least the endpoints
	 */
	public static ClientBuilder clientBuilder() {
		return InlineCalls.configure(Client.builder());
	}

	@Override
	public String name() {
		return this.name;
	}

	/**
	 * Returns the name under which this JVM holds and waits in etcd.
	 * @return the name, unique to this store object
	 */
	@Override
	public String instanceId() {
		return this.context.instance();
	}

	@Override
	public Duration reservation() {
		return this.context.reservation();
	}

	@Override
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		return new AcquireOperation(this.context, command, false).start();
	}

	@Override
	public CompletionStage<AcquireReply> acquireOrEnqueue(AcquireCommand command) {
		return new AcquireOperation(this.context, command, true).start();
	}

	@Override
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		return new RenewBatch(this.context).renew(commands);
	}

	@Override
	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return new ReleaseOperation(this.context, command, null).start();
	}

	@Override
	public List<CompletionStage<AcquireReply>> acquireEach(List<AcquireCommand> commands) {
		return this.context.transactions().together(() -> commands.stream().map(this::acquire).toList());
	}

	@Override
	public List<CompletionStage<ReleaseReply>> releaseEach(List<ReleaseCommand> commands) {
		return this.context.transactions().together(() -> commands.stream().map(this::release).toList());
	}

	@Override
	public CompletionStage<ReleaseReply> releaseAndEnqueue(ReleaseCommand command, Successor successor) {
		return new ReleaseOperation(this.context, command, successor).start();
	}

	@Override
	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		return new ExtendOperation(this.context, command).start();
	}

	@Override
	public CompletionStage<Void> abandon(AbandonCommand command) {
		return new EndOperation(this.context, command.key(), command.attempt(), command.timeout()).start()
			.thenApply((done) -> (Void) null);
	}

	@Override
	public CompletionStage<AcquireReply> acquireShared(SharedAcquireCommand command) {
		return ShareScripts.acquire(this.context, command).start();
	}

	@Override
	public CompletionStage<List<RenewReply>> renewShared(List<RenewCommand> commands) {
		return new ShareRenewBatch(this.context).renew(commands);
	}

	@Override
	public CompletionStage<ExtendReply> extendShared(ExtendCommand command) {
		return ShareScripts.extend(this.context, command).start();
	}

	@Override
	public CompletionStage<ReleaseReply> releaseShared(ReleaseCommand command) {
		return ShareScripts.release(this.context, command).start();
	}

	@Override
	public CompletionStage<Void> abandonShared(AbandonCommand command) {
		return new EndOperation(this.context, command.key(), command.attempt(), command.timeout(), true).start()
			.thenApply((done) -> (Void) null);
	}

	@Override
	public CompletionStage<List<AcquireReply>> acquireInOrder(List<AcquireCommand> commands) {
		return ExclusiveScripts.acquire(this.context, commands);
	}

	@Override
	public CompletionStage<ReleaseReply> releaseInOrder(ReleaseCommand command, Duration ttl) {
		return ExclusiveScripts.release(this.context, command, ttl).start();
	}

	@Override
	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout) {
		return new InspectOperation(this.context, key, this.name, timeout).start();
	}

	@Override
	public CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout) {
		return new RemoveOperation(this.context, key, token, timeout, this).start();
	}

	/**
	 * Watches for signals, and waits for at most one command timeout until etcd has
	 * confirmed it. From now on there is traffic on all connections of the client, a
	 * small read every few seconds, so that nothing on the way forgets them.
	 */
	@Override
	public void subscribe(SignalReceiver receiver) {
		this.context.mailbox().subscribe(receiver, this.commandTimeout);
		this.heartbeat.start();
	}

	@Override
	public int longestMessage() {
		return MessageSender.LONGEST;
	}

	/**
	 * Messages come over the watch for signals.
	 */
	@Override
	public void receiveMessages(MessageReceiver receiver) {
		this.context.mailbox().receiveMessages(receiver);
	}

	@Override
	public void send(String instanceId, String message) {
		this.messages.send(instanceId, message);
	}

	/**
	 * Looks whether etcd can be used for locks: whether it answers, whether the user may
	 * read and write below the prefix, whether the signals arrive, whether it has space
	 * left. Blocks for a few command timeouts at most.
	 * @return advice for the operator, one sentence or two for each finding, empty if all
	 * is well
	 * @throws StoreException if etcd cannot be used for locks at all
	 */
	public List<String> check() {
		return new StartupCheck(this.client, this.context, this.commandTimeout).run();
	}

	@Override
	public void close() {
		if (this.closed.compareAndSet(false, true)) {
			this.context.mailbox().close();
			this.context.sessions().close();
			this.context.transactions().close();
			this.context.deadlines().close();
			this.context.timers().close();
		}
	}

	@Override
	public String toString() {
		return "EtcdLockStore " + this.name + " at " + this.context.errors().servers();
	}

	/**
	 * Configures an {@link EtcdLockStore}.
	 */
	public static final class Builder extends StoreBuilder<Builder> {

		private final Client client;

		private String name = "etcd";

		private String prefix = "/distributed-lock/";

		private String endpoints = "the endpoints of the given client";

		private int connections = 1;

		private Duration leaseIdleTime = Duration.ofMinutes(5);

		private Builder(Client client) {
			this.client = client;
		}

		/**
		 * Sets the name under which the store is configured and shown.
		 * @param name the name, {@code etcd} by default
		 * @return this
		 */
		public Builder name(String name) {
			this.name = name;
			return this;
		}

		/**
		 * Sets what all keys in etcd begin with, below the client's namespace if it has
		 * one.
		 * @param prefix the prefix, {@code /distributed-lock/} by default
		 * @return this
		 */
		public Builder prefix(String prefix) {
			this.prefix = prefix;
			return this;
		}

		/**
		 * Sets how error messages name the servers; the client does not tell where it
		 * connects to.
		 * @param endpoints such as {@code http://etcd-1:2379}, without credentials
		 * @return this
		 */
		public Builder endpoints(Collection<String> endpoints) {
			this.endpoints = String.join(", ", endpoints);
			this.connections = Math.max(1, endpoints.size());
			return this;
		}

		/**
		 * Sets how long a lease that nothing depends on is kept for the next lock.
		 * @param leaseIdleTime the time, 5 minutes by default; without a lease an acquire
		 * takes three round trips instead of one
		 * @return this
		 */
		public Builder leaseIdleTime(Duration leaseIdleTime) {
			this.leaseIdleTime = StoreOptions.checkNotTooShort("lease idle time", leaseIdleTime);
			return this;
		}

		/**
		 * Makes the store. Nothing is sent to etcd before the first command or
		 * {@link EtcdLockStore#check()}.
		 * @return the store
		 */
		public EtcdLockStore build() {
			return new EtcdLockStore(this, options());
		}

	}

}
