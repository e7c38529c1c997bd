package io.distributedlock.store.redis;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ClearableLockStore;
import io.distributedlock.spi.DetachedLockStore;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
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
import io.distributedlock.spi.SuspendableLockStore;
import io.distributedlock.spi.internal.ConfirmingStore;
import io.distributedlock.spi.internal.DeferringStore;
import io.distributedlock.spi.internal.RecordCheckingStore;
import io.distributedlock.spi.internal.ResendingStore;
import io.distributedlock.spi.internal.SentinelStore;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.spi.support.BlockedCaller;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.redis.client.Signals;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.dispatch.OutageCallbacks;
import io.distributedlock.store.redis.operation.AbandonOperation;
import io.distributedlock.store.redis.operation.AcquireOperation;
import io.distributedlock.store.redis.operation.ClearKeptKeyOperation;
import io.distributedlock.store.redis.operation.DowngradeOperation;
import io.distributedlock.store.redis.operation.ExchangeOperation;
import io.distributedlock.store.redis.operation.ExtendOperation;
import io.distributedlock.store.redis.operation.FairAcquireOperation;
import io.distributedlock.store.redis.operation.FairReleaseOperation;
import io.distributedlock.store.redis.operation.ForceReleaseOperation;
import io.distributedlock.store.redis.operation.InspectOperation;
import io.distributedlock.store.redis.operation.ReleaseOperation;
import io.distributedlock.store.redis.operation.RenewOperation;
import io.distributedlock.store.redis.operation.ShareAcquireOperation;
import io.distributedlock.store.redis.operation.ShareExtendOperation;
import io.distributedlock.store.redis.operation.ShareReleaseOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.recovery.Deletion;
import io.distributedlock.store.redis.recovery.KeeperSignals;
import io.distributedlock.store.redis.recovery.RecordKeeper;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.startup.Connector;
import io.distributedlock.store.redis.startup.DeferredStartupException;
import io.distributedlock.store.redis.startup.RedisStartup;
import io.distributedlock.store.redis.startup.StoreConnection;
import io.distributedlock.store.redis.startup.Transports;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Locks in Redis (6.0 or later) or Valkey (7.2 or later): standalone, behind Sentinel, or
 * a Cluster.
 * <p>
 * Takes servers, credentials and TLS from the application's connection factory, but opens
 * connections of its own, so that a busy application pool starves no lock and no renewal.
 * All commands are Lua scripts, atomic in Redis; those of many threads that meet go out
 * together.
 * <p>
 * Safe for use by many threads. Close it when done; the application's connection factory
 * stays open.
 * <p>
 * While the application is stopped, a lease that is still held is renewed and released on
 * a temporary connection. If Redis is unavailable when the application resumes, the store
 * logs a warning and reconnects later. With Jedis and token-based authentication, the
 * connections of a stopped application close only after up to 16 idle seconds.
 */
public final class RedisLockStore implements SharedLockStore, FairLockStore, SignallingLockStore, MessagingLockStore,
		InspectableLockStore, MultiLockStore, SuspendableLockStore, DetachedLockStore, ClearableLockStore,
		ResendingStore, DeferringStore, SentinelStore, RecordCheckingStore, ConfirmingStore {

	private static final int LONGEST_MESSAGE = 65_536;

	private final String name;

	private final Duration reservation;

	private final Duration commandTimeout;

	private final String address;

	private final Signals signals;

	private final RedisStartup startup;

	private final String instanceId;

	private final Connector connector;

	private final OutageCallbacks callbacks = new OutageCallbacks();

	private final AtomicBoolean closed = new AtomicBoolean();

	private RedisLockStore(String name, RedisStartup startup, Supplier<StoreConnection> connect) {
		this.name = name;
		this.reservation = startup.options().reservation();
		this.commandTimeout = startup.options().commandTimeout();
		this.instanceId = startup.options().instanceId();
		this.address = Transports.address(startup.destination().application());
		this.signals = startup.signals();
		this.startup = startup;
		this.connector = new Connector(connect);
	}

	/**
	 * Starts to configure a store.
	 * @param application the application's connection factory, whose settings are used
	 * @return a builder with the defaults
	 */
	public static Builder builder(RedisConnectionFactory application) {
		return new Builder(application);
	}

	@Override
	public String name() {
		return this.name;
	}

	/**
	 * Returns the name under which this JVM holds and waits in Redis.
	 * @return the name, unique to this store object
	 */
	@Override
	public String instanceId() {
		return this.instanceId;
	}

	@Override
	public Duration reservation() {
		return this.reservation;
	}

	@Override
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		return sendLease((context) -> new AcquireOperation(context, command, false, deadline(command.timeout())));
	}

	@Override
	public List<CompletionStage<AcquireReply>> acquireEach(List<AcquireCommand> commands) {
		return sendEach(commands,
				(context, command) -> new AcquireOperation(context, command, false, deadline(command.timeout())));
	}

	@Override
	public List<CompletionStage<ReleaseReply>> releaseEach(List<ReleaseCommand> commands) {
		return sendEach(commands,
				(context, command) -> new ReleaseOperation(context, command, deadline(command.timeout())));
	}

	private <C, R> List<CompletionStage<R>> sendEach(List<C> commands,
			BiFunction<StoreContext, C, Operation<R>> factory) {
		StoreConnection connection = this.connector.connection();
		if (connection == null) {
			return Collections.nCopies(commands.size(), notConnected());
		}
		List<Operation<R>> operations = commands.stream()
			.map((command) -> factory.apply(connection.context(), command))
			.toList();
		connection.dispatcher().sendTogether(operations);
		return operations.stream().map(this.callbacks::resultOf).toList();
	}

	@Override
	public CompletionStage<AcquireReply> acquireOrEnqueue(AcquireCommand command) {
		return sendLease((context) -> new AcquireOperation(context, command, true, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		return sendAll(commands,
				(context, command) -> new RenewOperation(context, command, false, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<List<RenewReply>> renewShared(List<RenewCommand> commands) {
		return sendAll(commands,
				(context, command) -> new RenewOperation(context, command, true, deadline(command.timeout())));
	}

	private CompletionStage<List<RenewReply>> sendAll(List<RenewCommand> commands,
			BiFunction<StoreContext, RenewCommand, Operation<RenewReply>> factory) {
		if (commands.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		StoreConnection connection = this.connector.connection();
		if (connection == null) {
			return notConnected();
		}
		List<Operation<RenewReply>> operations = commands.stream()
			.map((command) -> factory.apply(connection.context(), command))
			.toList();
		connection.dispatcher().submitAll(operations);
		return CompletableFuture.allOf(operations.toArray(CompletableFuture<?>[]::new))
			.handle((done, anyFailure) -> operations.stream().map(RedisLockStore::renewReply).toList());
	}

	private static RenewReply renewReply(Operation<RenewReply> operation) {
		try {
			return operation.join();
		}
		catch (CompletionException ex) {
			return new RenewReply.Failed((ex.getCause() instanceof StoreException known) ? known
					: StoreFailures.outcomeUnknownRetryable("The renewal failed: " + ex.getCause(), ex));
		}
	}

	@Override
	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return sendLease((context) -> new ReleaseOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<AcquireReply> acquireShared(SharedAcquireCommand command) {
		return send((context) -> new ShareAcquireOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<ExtendReply> extendShared(ExtendCommand command) {
		return send((context) -> new ShareExtendOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseShared(ReleaseCommand command) {
		return send((context) -> ShareReleaseOperation.release(context, command.key(), command.attempt(),
				command.keepFor(), deadline(command.timeout())));
	}

	@Override
	public CompletionStage<DowngradeReply> downgrade(DowngradeCommand command) {
		return send((context) -> new DowngradeOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<Void> abandonShared(AbandonCommand command) {
		return send((context) -> ShareReleaseOperation.abandon(context, command.key(), command.attempt(),
				deadline(command.timeout())))
			.thenAccept((done) -> {
			});
	}

	@Override
	public CompletionStage<List<AcquireReply>> acquireInOrder(List<AcquireCommand> commands) {
		if (commands.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		Duration timeout = commands.stream()
			.map(AcquireCommand::timeout)
			.min(Comparator.naturalOrder())
			.orElse(this.commandTimeout);
		return send((context) -> new FairAcquireOperation(context, List.copyOf(commands), deadline(timeout)));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseInOrder(ReleaseCommand command, Duration ttl) {
		return send((context) -> new FairReleaseOperation(context, command, ttl, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseAndEnqueue(ReleaseCommand command, Successor successor) {
		return send((context) -> new ExchangeOperation(context, command, successor, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		return send((context) -> new ExtendOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<Void> abandon(AbandonCommand command) {
		return send((context) -> new AbandonOperation(context, command, deadline(command.timeout())));
	}

	@Override
	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout) {
		return send((context) -> new InspectOperation(context, key, this.name, deadline(timeout)));
	}

	@Override
	public List<StoreServer> servers(@Nullable LockKey key) {
		return connection().info().servers(key);
	}

	@Override
	public Optional<Instant> grantedAt(long token) {
		return Optional.of(Instant.EPOCH.plus(token, ChronoUnit.MICROS));
	}

	@Override
	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, AttemptId holder, Duration timeout) {
		return send((context) -> new InspectOperation(context, key, holder, this.name, deadline(timeout)));
	}

	@Override
	public CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout) {
		long deadline = deadline(timeout);
		Supplier<CompletionStage<Boolean>> release = () -> delete(new Deletion.ForcedRelease(key, token),
				(context) -> new ForceReleaseOperation(context, key, token, deadline), Boolean::booleanValue);
		StoreConnection connection = this.connector.connection();
		if (connection == null || !connection.primaries().areIdentifiable()) {
			return release.get();
		}
		// During a pause, the holder would restore the lock.
		return connection.keeper()
			.visit(connection.dialect().layout().bucket(key.id()), deadline)
			.thenCompose((report) -> report.pause().isZero() ? release.get()
					: CompletableFuture.failedFuture(RedisErrors.paused(report.pause(), this.address)));
	}

	@Override
	public void detach(AttemptId holder) {
		withKeeper((keeper) -> keeper.detach(holder));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseDetached(ReleaseCommand command) {
		// During a pause, a missing record may still be restored.
		return delete(new Deletion.Release(command.key(), command.attempt()),
				(context) -> ReleaseOperation.ofDetachedLock(context, command, deadline(command.timeout())),
				(reply) -> true);
	}

	@Override
	public void onLostRecord(BiConsumer<String, AttemptId> receiver) {
		this.connector.whenConnected((connection) -> connection.keeper().onLostRecord(receiver));
	}

	@Override
	public boolean isConfirmed(AttemptId attempt) {
		StoreConnection connection = this.connector.connection();
		return connection != null && connection.keeper().commits().isConfirmed(attempt, System.nanoTime());
	}

	@Override
	public CompletionStage<?> requestConfirmation(AttemptId attempt) {
		StoreConnection connection = this.connector.connection();
		return (connection != null) ? connection.keeper().commits().request(attempt, System.nanoTime())
				: notConnected();
	}

	private void withKeeper(Consumer<RecordKeeper> action) {
		StoreConnection connection = this.connector.connection();
		if (connection != null) {
			action.accept(connection.keeper());
		}
	}

	@Override
	public CompletionStage<Boolean> clearKeptKey(LockKey key, String period, Duration timeout) {
		return delete(new Deletion.Clearing(key, period),
				(context) -> new ClearKeptKeyOperation(context, key, period, deadline(timeout)), Boolean::booleanValue);
	}

	/**
	 * Sends a deletion, and remembers it for a new primary.
	 * @param remembered selects the results after which the record must not return
	 */
	private <R> CompletionStage<R> delete(Deletion deletion, Function<StoreContext, Operation<R>> operation,
			Predicate<R> remembered) {
		long sentAt = System.nanoTime();
		return sendLease(operation).thenApply((result) -> {
			if (remembered.test(result)) {
				withKeeper((keeper) -> keeper.deletions().add(deletion, sentAt));
			}
			return result;
		});
	}

	/**
	 * Subscribes, and waits for at most one command timeout until Redis has confirmed it.
	 */
	@Override
	public void subscribe(SignalReceiver receiver) {
		this.signals.receiver(new KeeperSignals(receiver, this::withKeeper, this.callbacks));
		this.connector.whenConnected((connection) -> {
			byte[] channel = connection.dialect().layout().channel(this.instanceId);
			connection.transport().subscribe(channel, this.signals);
			connection.heartbeat().subscribed(channel, this.signals);
			this.signals.awaitSettled(this.commandTimeout);
		});
	}

	@Override
	public int longestMessage() {
		return LONGEST_MESSAGE;
	}

	@Override
	public void receiveMessages(MessageReceiver receiver) {
		this.signals.receiver(receiver);
	}

	/**
	 * Publishes the message on the other JVM's channel, where its signals come as well.
	 */
	@Override
	public void send(String instanceId, String message) {
		if (message.length() > LONGEST_MESSAGE) {
			throw new IllegalArgumentException("A message of " + message.length()
					+ " characters is too long. The maximum is " + LONGEST_MESSAGE + ".");
		}
		StoreConnection connection = this.connector.connection();
		if (connection != null) {
			byte[] channel = connection.dialect().layout().channel(instanceId);
			connection.transport().publish(channel, Ascii.bytes(Signals.MESSAGE + message), () -> {
			});
		}
	}

	/**
	 * Looks for things in Redis that would harm locks: a user without a permission that
	 * locks need, a server that cannot run the scripts, a memory policy that drops locks,
	 * a refused subscription. Blocks for a few command timeouts, plus the connect timeout
	 * if a connection is lost.
	 * @return advice for the operator, one sentence or two for each finding, empty if all
	 * is well
	 * @throws StoreException if Redis cannot be used for locks at all
	 */
	public List<String> check() {
		if (this.connector.isDeferred()) {
			return List.of(String.valueOf(this.connector.failure().getMessage()));
		}
		return this.startup.check(connection(), this);
	}

	ServerClock clock(LockKey key) {
		return connection().context().clock(connection().dialect().layout().bucket(key.id()));
	}

	@Override
	public @Nullable StoreException startupFailure() {
		return (this.connector.connection() != null) ? null : this.connector.failure();
	}

	@Override
	public @Nullable String disagreement() {
		return this.startup.primary().disagreement();
	}

	private StoreConnection connection() {
		StoreConnection connection = this.connector.connection();
		if (connection == null) {
			throw this.connector.failure();
		}
		return connection;
	}

	private <R> CompletionStage<R> notConnected() {
		return CompletableFuture.failedFuture(this.connector.failure());
	}

	private static long deadline(Duration timeout) {
		return System.nanoTime() + timeout.toNanos();
	}

	private <R> CompletionStage<R> sendLease(Function<StoreContext, Operation<R>> factory) {
		StoreConnection connection = this.connector.connection();
		if (!BlockedCaller.claim(this) || connection == null) {
			return send(factory);
		}
		Operation<R> operation = factory.apply(connection.context());
		connection.dispatcher().submitForBlockedCaller(operation);
		return this.callbacks.resultOf(operation);
	}

	private <R> CompletionStage<R> send(Function<StoreContext, Operation<R>> factory) {
		StoreConnection connection = this.connector.connection();
		if (connection == null) {
			return notConnected();
		}
		Operation<R> operation = factory.apply(connection.context());
		connection.dispatcher().submit(operation);
		return this.callbacks.resultOf(operation);
	}

	@Override
	public long pendingCopyNanos(LockKey key) {
		StoreConnection connection = this.connector.connection();
		return (connection != null) ? connection.dispatcher().pendingCopyNanos(key.id()) : 0;
	}

	@Override
	public void suspend() {
		this.connector.suspend();
	}

	@Override
	public void resume() {
		this.connector.resume();
	}

	@Override
	public void close() {
		if (this.closed.compareAndSet(false, true)) {
			// The commands that closing ends have then failed when this method returns.
			this.callbacks.close();
			this.connector.close();
		}
	}

	@Override
	public String toString() {
		return "RedisLockStore " + this.name + " at " + this.address;
	}

	/**
	 * Configures a {@link RedisLockStore}.
	 */
	public static final class Builder extends StoreBuilder<Builder> {

		private final RedisConnectionFactory application;

		private String name = "redis";

		private String prefix = "lock:";

		private int waitReplicas = ReplicaRule.ONLINE;

		private Duration replicaTimeout = Duration.ofMillis(500);

		private Builder(RedisConnectionFactory application) {
			this.application = application;
		}

		/**
		 * Sets the name under which the store is configured and shown.
		 * @param name the name, {@code redis} by default
		 * @return this
		 */
		public Builder name(String name) {
			this.name = name;
			return this;
		}

		/**
		 * Sets what all keys and channels in Redis begin with.
		 * @param prefix the prefix, {@code lock:} by default
		 * @return this
		 */
		public Builder prefix(String prefix) {
			this.prefix = prefix;
			return this;
		}

		/**
		 * Requires a number of replicas to acknowledge each acquisition and renewal,
		 * which fails otherwise. By default, the store waits for the replicas that are
		 * online, and continues without those that do not acknowledge in time.
		 * @param replicas how many, or 0 to wait for none
		 * @return this
		 */
		public Builder waitReplicas(int replicas) {
			if (replicas < 0) {
				throw new IllegalArgumentException("wait-replicas is " + replicas
						+ ", but must not be negative. Use 0 for none, or a number of replicas.");
			}
			this.waitReplicas = replicas;
			return this;
		}

		/**
		 * Sets how long replicas may take to have a grant. A command whose own timeout is
		 * near waits less.
		 * @param replicaTimeout the time, less than the command timeout; 500 ms by
		 * default
		 * @return this
		 */
		public Builder replicaTimeout(Duration replicaTimeout) {
			this.replicaTimeout = StoreOptions.checkNotTooShort("replica timeout", replicaTimeout);
			return this;
		}

		private ReplicaRule replicas() {
			if (this.waitReplicas > 0 && this.replicaTimeout.compareTo(options().commandTimeout()) >= 0) {
				throw new IllegalArgumentException("The replica timeout of " + this.replicaTimeout.toMillis()
						+ " ms is not below the command timeout of " + options().commandTimeout().toMillis()
						+ " ms, so the reply could not arrive in time."
						+ " Decrease replica-timeout or increase command-timeout.");
			}
			return new ReplicaRule(this.waitReplicas, this.replicaTimeout);
		}

		/**
		 * Connects to Redis. If Redis temporarily rejects all writes, the store continues
		 * as with {@link #buildEvenIfUnavailable}, because it cannot detect shards yet.
		 * <p>
		 * With Jedis, an acquisition is sent again if the server has closed its
		 * connection, even for a caller that does not wait. If Redis has reached
		 * {@code maxclients}, calls share the open connections. They can still fail with
		 * Jedis in a Cluster or with token-based authentication, and with Lettuce if the
		 * store waits for replicas.
		 * <p>
		 * With Jedis in a Cluster, the connect timeout applies only if the setup of a
		 * connection is already slow at startup. With Jedis and token-based
		 * authentication, each reply during the setup must arrive within the command
		 * timeout. With Lettuce in a Cluster, a node is unresponsive if its setup exceeds
		 * the command timeout and takes three times as long as that of another node.
		 * @return the store
		 * @throws StoreException if Redis cannot be reached, or does not answer within
		 * the connect timeout of the connection factory in repeated attempts; the message
		 * names the server
		 */
		public RedisLockStore build() {
			RedisStartup startup = startup();
			try {
				StoreConnection connection = startup.connect();
				return new RedisLockStore(this.name, startup, () -> connection);
			}
			catch (DeferredStartupException ex) {
				return buildEvenIfUnavailable(UnaryOperator.identity());
			}
		}

		/**
		 * Connects to Redis, runs {@link RedisLockStore#check()} and logs its advice. If
		 * Redis is unavailable, the store is still returned, and repeats these steps
		 * every second. Its commands fail until all steps have succeeded.
		 * @param rewording adapts each failure, for example to name other properties
		 * @return the store
		 * @throws StoreException if Redis responds, but cannot be used for locks
		 */
		public RedisLockStore buildEvenIfUnavailable(UnaryOperator<StoreException> rewording) {
			String name = this.name;
			RedisStartup startup = startup();
			return new RedisLockStore(name, startup, () -> {
				try {
					return startup.connectAndCheck((connection) -> new RedisLockStore(name, startup, () -> connection));
				}
				catch (StoreException ex) {
					throw rewording.apply(ex);
				}
			});
		}

		private RedisStartup startup() {
			return new RedisStartup(Transports.destination(this.application), new PrimaryTracker(), this.prefix,
					options(), replicas(), new Signals(Transports.address(this.application)));
		}

	}

}
