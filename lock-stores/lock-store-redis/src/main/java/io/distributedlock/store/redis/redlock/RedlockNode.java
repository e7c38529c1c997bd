package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StartupRetry;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.client.Destination;
import io.distributedlock.store.redis.client.TransportSupervisor;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.operation.AbandonOperation;
import io.distributedlock.store.redis.operation.AcquireOperation;
import io.distributedlock.store.redis.operation.ExtendOperation;
import io.distributedlock.store.redis.operation.ForceReleaseOperation;
import io.distributedlock.store.redis.operation.InspectOperation;
import io.distributedlock.store.redis.operation.KeepOperation;
import io.distributedlock.store.redis.operation.RaiseOperation;
import io.distributedlock.store.redis.operation.ReleaseOperation;
import io.distributedlock.store.redis.operation.RenewOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.recovery.CommitConfirmations;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.startup.ServerProbe;
import io.distributedlock.store.redis.startup.StartupChecks;
import io.distributedlock.store.redis.startup.Transports;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * One server of a Redlock. It is asked with the same operations as a store of its own,
 * and knows nothing of the others.
 */
final class RedlockNode implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(RedlockNode.class);

	/** So that a server that comes and goes does not fill the log. */
	private static final long TELLING_PAUSE = 10_000_000_000L;

	private final Destination destination;

	private final String address;

	private final RedlockSettings settings;

	private final StartupRetry retry;

	private final ReentrantLock suspension = new ReentrantLock();

	private final AtomicBoolean probing = new AtomicBoolean();

	private volatile @Nullable RedlockLink link;

	private volatile boolean silent;

	private volatile boolean excluded;

	private volatile boolean suspended;

	private volatile boolean failing;

	private final AtomicLong nextTelling = new AtomicLong(System.nanoTime());

	private volatile String trouble;

	RedlockNode(RedisConnectionFactory application, RedlockSettings settings) {
		this.destination = Transports.destination(application);
		this.address = Transports.address(application);
		this.settings = settings;
		this.retry = Transports.commandRetry(application, settings.options().commandTimeout());
		this.trouble = "There is no connection to Redis yet. [server " + this.address + "]";
	}

	String address() {
		return this.address;
	}

	/**
	 * Opens connections, which then mend themselves. Blocks for a few connect timeouts at
	 * most.
	 * @param examiner takes what the server says of itself, nothing if it may not be
	 * asked; the server is not asked for locks if it throws
	 * @throws StoreException if it cannot be reached, or the examiner's
	 */
	void connect(Consumer<Map<String, String>> examiner) {
		TransportSupervisor transport;
		try {
			transport = Transports.CONNECT_RETRY.run(() -> Transports.open(this.destination, new PrimaryTracker(),
					this.settings.options().commandTimeout(), false));
		}
		catch (StoreException ex) {
			this.trouble = inOwnWords(String.valueOf(ex.getMessage()));
			throw StoreFailures.reworded(ex, this.trouble, ex);
		}
		RedisDialect dialect;
		try {
			ServerProbe probe = new ServerProbe(transport, this.settings.options().instanceId(),
					this.settings.options().commandTimeout());
			dialect = this.retry.run(() -> probe.findDialectOfOne(new KeyLayout(this.settings.prefix(), false)));
		}
		catch (StoreException ex) {
			transport.close();
			this.trouble = inOwnWords(String.valueOf(ex.getMessage()));
			throw StoreFailures.reworded(ex, this.trouble, ex);
		}
		RedlockLink opened = RedlockLink.of(transport, dialect, this.settings.options());
		try {
			examiner.accept(opened.info(this.retry));
			start(opened);
		}
		catch (RuntimeException ex) {
			opened.close();
			throw ex;
		}
		adopt(opened);
		if (this.excluded) {
			// Closed meanwhile.
			exclude(this.trouble);
		}
	}

	private void start(RedlockLink opened) {
		try {
			opened.start(this.settings.options().commandTimeout());
		}
		catch (StoreException ex) {
			this.trouble = inOwnWords(String.valueOf(ex.getMessage()));
			throw StoreFailures.reworded(ex, this.trouble, ex);
		}
	}

	/**
	 * What is said of any Redis names the properties of the one that is configured by
	 * {@code spring.data.redis}.
	 */
	static String inOwnWords(String message) {
		String standalone = "List only standalone primaries in distributed-lock.redlock.nodes";
		return message
			.replace("Set spring.data.redis.cluster.nodes instead of spring.data.redis.host or .url", standalone)
			.replace("If it persists, point spring.data.redis at the primary, at Sentinel or at the Cluster",
					standalone)
			.replace("distributed-lock.redis.url", "distributed-lock.redlock.nodes")
			.replace("distributed-lock.redis.prefix", "distributed-lock.redlock.prefix")
			.replace("spring.data.redis.*", "distributed-lock.redlock.nodes")
			.replace("spring.data.redis.", "distributed-lock.redlock.")
			.replace("spring.data.redis", "distributed-lock.redlock.nodes");
	}

	/**
	 * Tells whether {@link #connect} has still to succeed.
	 */
	boolean needsConnection() {
		return this.link == null && !this.excluded;
	}

	/**
	 * Gives the server up for good.
	 * @param reason what to tell those who ask it
	 */
	void exclude(String reason) {
		this.trouble = reason;
		this.excluded = true;
		RedlockLink opened = this.link;
		this.link = null;
		if (opened != null) {
			opened.close();
		}
	}

	/**
	 * Closes or reopens the connections. Closing them fails the commands that are still
	 * running, which is not reported as a failure of the server.
	 */
	void setSuspended(boolean suspended) {
		this.suspension.lock();
		try {
			this.suspended = suspended;
			RedlockLink opened = this.link;
			if (opened != null && suspended) {
				opened.transport().suspend();
			}
			else if (opened != null) {
				opened.transport().resume();
			}
		}
		finally {
			this.suspension.unlock();
		}
	}

	/**
	 * Starts to use new connections. The store may have been suspended while they were
	 * being opened.
	 */
	private void adopt(RedlockLink opened) {
		this.suspension.lock();
		try {
			this.link = opened;
			setSuspended(this.suspended);
		}
		finally {
			this.suspension.unlock();
		}
	}

	/**
	 * Returns why there is no connection.
	 */
	String trouble() {
		return this.trouble;
	}

	/**
	 * Returns what the server says of itself, nothing if it cannot or may not be asked.
	 */
	Map<String, String> info() {
		RedlockLink opened = this.link;
		return (opened != null) ? opened.info(this.retry) : Map.of();
	}

	/**
	 * Looks for things that would harm locks.
	 */
	List<String> check() {
		RedlockLink opened = this.link;
		if (opened == null) {
			return List.of(this.trouble);
		}
		StartupChecks checks = new StartupChecks(opened.transport(), opened.primaries().dialect(),
				this.settings.options().instanceId(), this.settings.options().commandTimeout());
		try {
			return this.retry.run(() -> checks.run(opened.primaries()));
		}
		catch (StoreException ex) {
			throw StoreFailures.reworded(ex, inOwnWords(String.valueOf(ex.getMessage())), ex.getCause());
		}
	}

	/**
	 * Tells whether the last command found no answer in its time.
	 */
	boolean isSilent() {
		return this.silent;
	}

	/**
	 * Allows one command at a time to find out whether a silent server is back. Each
	 * answer and each failure ends that.
	 */
	boolean mayProbe() {
		return this.probing.compareAndSet(false, true);
	}

	/**
	 * A command could not even be made, so that nothing will be heard of it.
	 */
	void endProbe() {
		this.probing.set(false);
	}

	StoreException leftOut() {
		return StoreFailures.notExecutedRetryable(
				"The server has not responded recently and is skipped until it responds again. [server " + this.address
						+ "]",
				null);
	}

	CompletableFuture<AcquireReply> acquire(AcquireCommand command, long deadline) {
		return send(deadline, (context) -> new AcquireOperation(context, command, false, deadline));
	}

	CompletableFuture<Boolean> raise(LockKey key, AttemptId attempt, long first, long last, Duration ttl,
			long deadline) {
		return send(deadline, (context) -> new RaiseOperation(context, key, attempt, first, last, ttl, deadline));
	}

	CompletableFuture<ExtendReply> extend(ExtendCommand command, long deadline) {
		return send(deadline, (context) -> new ExtendOperation(context, command, deadline))
			.thenCompose((reply) -> (reply instanceof ExtendReply.Extended)
					? keep(command.key(), command.attempt(), command.ttl(), deadline)
						.thenApply((held) -> held ? reply : new ExtendReply.NotOwner())
					: CompletableFuture.completedFuture(reply));
	}

	CompletableFuture<ReleaseReply> release(ReleaseCommand command, long deadline) {
		return send(deadline, (context) -> new ReleaseOperation(context, command, deadline));
	}

	CompletableFuture<@Nullable Void> abandon(LockKey key, AttemptId attempt, long deadline) {
		AbandonCommand command = new AbandonCommand(key, attempt, this.settings.options().commandTimeout());
		return send(deadline, (context) -> new AbandonOperation(context, command, deadline));
	}

	CompletableFuture<Optional<StoredLock>> inspect(LockKey key, long deadline) {
		return send(deadline, (context) -> new InspectOperation(context, key, this.settings.storeName(), deadline));
	}

	CompletableFuture<Boolean> forceRelease(LockKey key, long token, long deadline) {
		RedlockLink opened = this.link;
		if (opened == null) {
			return notConnected();
		}
		// Sent together, because two round trips could exceed the node timeout.
		CompletableFuture<?> noPause = opened.requireNoPause(deadline);
		return send(deadline, (context) -> new ForceReleaseOperation(context, key, token, deadline))
			.thenCombine(noPause, (released, any) -> released);
	}

	/**
	 * Renews many grants, in as few calls as possible.
	 */
	List<CompletableFuture<RenewReply>> renew(List<RenewCommand> commands, long deadline) {
		// Late, it must not take away what a later one has promised: the majority that
		// answered that one may need this server.
		List<CompletableFuture<RenewReply>> replies = sendAll(commands, deadline,
				(context, command) -> new RenewOperation(context, command, false, deadline), Dispatcher::submitAll);
		return IntStream.range(0, commands.size())
			.mapToObj((i) -> replies.get(i).thenCompose((reply) -> keepIfRenewed(commands.get(i), reply, deadline)))
			.toList();
	}

	/** Returns the confirmations of this server, unless it has never been connected. */
	Optional<CommitConfirmations> commits() {
		return Optional.ofNullable(this.link).map((opened) -> opened.keeper().commits());
	}

	private CompletableFuture<RenewReply> keepIfRenewed(RenewCommand command, RenewReply reply, long deadline) {
		if (!(reply instanceof RenewReply.Renewed)) {
			return CompletableFuture.completedFuture(reply);
		}
		return keep(command.key(), command.attempt(), command.ttl(), deadline)
			.thenApply((held) -> held ? reply : RenewReply.NOT_OWNER);
	}

	/**
	 * A record may count for a majority only if it would be restored after a restart. The
	 * keeper lacks it if the reply to its acquisition was lost.
	 * @return whether the server still has the record
	 */
	private CompletableFuture<Boolean> keep(LockKey key, AttemptId attempt, Duration ttl, long deadline) {
		RedlockLink opened = this.link;
		if (opened != null && KeepOperation.isKept(opened.context(), attempt)) {
			return CompletableFuture.completedFuture(true);
		}
		return send(deadline, (context) -> new KeepOperation(context, key, attempt, ttl, deadline));
	}

	/**
	 * Sends one operation of the same script for each item, in as few calls as possible.
	 */
	<T, R> List<CompletableFuture<R>> sendTogether(List<T> items, long deadline,
			BiFunction<StoreContext, T, Operation<R>> operation) {
		return sendAll(items, deadline, operation, Dispatcher::sendTogether);
	}

	private <T, R> List<CompletableFuture<R>> sendAll(List<T> items, long deadline,
			BiFunction<StoreContext, T, Operation<R>> operation, BiConsumer<Dispatcher, List<Operation<R>>> sending) {
		RedlockLink opened = this.link;
		if (opened == null) {
			return Collections.nCopies(items.size(), notConnected());
		}
		List<Operation<R>> operations = items.stream().map((item) -> operation.apply(opened.context(), item)).toList();
		operations.forEach((made) -> made.whenComplete((reply, failure) -> heard(failure, deadline)));
		submit(operations, () -> sending.accept(opened.dispatcher(), operations));
		return Collections.unmodifiableList(operations);
	}

	private <R> CompletableFuture<R> send(long deadline, Function<StoreContext, Operation<R>> operation) {
		RedlockLink opened = this.link;
		if (opened == null) {
			return notConnected();
		}
		Operation<R> made = operation.apply(opened.context());
		made.whenComplete((reply, failure) -> heard(failure, deadline));
		submit(List.of(made), () -> opened.dispatcher().submit(made));
		return made;
	}

	/**
	 * What cannot be sent ends as well, or nobody would ever hear of it.
	 */
	private void submit(List<? extends Operation<?>> operations, Runnable sending) {
		try {
			sending.run();
		}
		catch (RuntimeException | Error ex) {
			operations.forEach((operation) -> operation.completeExceptionally(StoreFailures.outcomeUnknownRetryable(
					"The command could not be sent: " + ex + ". [server " + this.address + "]", ex)));
		}
	}

	private <R> CompletableFuture<R> notConnected() {
		endProbe();
		return CompletableFuture.failedFuture(this.excluded ? StoreFailures.notExecuted(this.trouble, null)
				: StoreFailures.notExecutedRetryable(this.trouble, null));
	}

	private void heard(@Nullable Throwable failure, long deadline) {
		// Read before the server counts as silent: then a probe may begin that is another
		// command.
		boolean probed = this.probing.get();
		boolean unheard = failure != null && System.nanoTime() - deadline >= 0;
		if (this.silent != unheard) {
			this.silent = unheard;
		}
		if ((failure != null || this.failing) && !(failure instanceof StorePausedException)) {
			tell(failure);
		}
		if (probed) {
			endProbe();
		}
	}

	/**
	 * Nobody else says that one of several servers fails: locks go on without it.
	 */
	private void tell(@Nullable Throwable failure) {
		long now = System.nanoTime();
		long next = this.nextTelling.get();
		if ((failure != null) == this.failing || now - next < 0 || this.excluded || this.suspended
				|| !this.nextTelling.compareAndSet(next, now + TELLING_PAUSE)) {
			return;
		}
		this.failing = failure != null;
		if (failure != null) {
			logger.warn("A Redlock server is failing. Locks continue to work while a majority of the servers is"
					+ " available. {}", inOwnWords(String.valueOf(failure.getMessage())));
		}
		else {
			logger.info("The Redlock server {} responds again", this.address);
		}
	}

	@Override
	public void close() {
		exclude("The lock store is closed.");
	}

	@Override
	public String toString() {
		return this.address;
	}

}
