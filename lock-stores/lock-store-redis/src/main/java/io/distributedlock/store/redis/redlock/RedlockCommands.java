package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.concurrent.ThreadRecovery;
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
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.protocol.KeyLayout;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * All that the servers of a Redlock can be asked together. Keeps their connections, and
 * the threads for what has to wait.
 */
public final class RedlockCommands implements AutoCloseable {

	private static final Duration DROP_OLD = Duration.ofSeconds(10);

	private final RedlockNodes nodes;

	private final RedlockConnections connections;

	private final RedlockContext context;

	private final RedlockVotes votes;

	private final ScheduledExecutorService connector = executor("connect");

	private final Set<AttemptId> acquiring = ConcurrentHashMap.newKeySet();

	private final AtomicBoolean closed = new AtomicBoolean();

	private final AtomicBoolean suspended = new AtomicBoolean();

	private RedlockCommands(RedlockNodes nodes, RedlockConnections connections) {
		this.nodes = nodes;
		this.connections = connections;
		ScheduledExecutorService timer = executor("timer");
		Map<RedlockNode, RedlockSweeper> sweepers = new LinkedHashMap<>();
		nodes.all().forEach((node) -> sweepers.put(node, new RedlockSweeper(node, nodes.nodeTimeout(), timer)));
		this.context = new RedlockContext(nodes, sweepers, new RedlockAttempts(), timer);
		this.votes = new RedlockVotes(this.context);
		timer.scheduleWithFixedDelay(this.context.attempts()::dropOld, DROP_OLD.toMillis(), DROP_OLD.toMillis(),
				TimeUnit.MILLISECONDS);
		connections.keepTrying(this.connector);
	}

	private static ScheduledExecutorService executor(String purpose) {
		return ThreadRecovery.scheduler(DaemonThreads.withCurrentValues(() -> "distributed-lock-redlock-" + purpose));
	}

	/**
	 * Connects to the servers. Those that cannot be reached are tried again in the
	 * background, as long as a majority can.
	 * @param servers one connection factory for each
	 * @param settings what is set for them
	 * @throws StoreException if too few servers answer, or two of them are the same
	 */
	public static RedlockCommands connect(List<RedisConnectionFactory> servers, RedlockSettings settings) {
		// An unusable prefix should not cost a connection.
		new KeyLayout(settings.prefix(), false);
		RedlockNodes nodes = new RedlockNodes(
				servers.stream().map((server) -> new RedlockNode(server, settings)).toList(),
				settings.nodeTimeout().toNanos());
		RedlockConnections connections = new RedlockConnections(nodes, settings.options().commandTimeout());
		try {
			connections.openAll();
		}
		catch (StoreException ex) {
			nodes.all().forEach(RedlockNode::close);
			throw ex;
		}
		return new RedlockCommands(nodes, connections);
	}

	/**
	 * Acquires a lock. A failed vote removes the records of its attempt, so an attempt
	 * has one vote at a time, and only renews a lock that it has acquired already.
	 */
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		if (!this.acquiring.add(command.attempt())) {
			return CompletableFuture.failedFuture(StoreFailures.outcomeUnknownRetryable(
					"The same request is still in progress. The error is temporary; retry.", null));
		}
		this.votes.noteTtl(command.ttl());
		AcquireReply granted = this.context.attempts().granted(command.attempt());
		CompletableFuture<AcquireReply> result = new CompletableFuture<>();
		((granted != null) ? acquireAgain(command, granted) : new RedlockAcquire(this.context, command).start())
			.handle((reply, thrown) -> {
				this.acquiring.remove(command.attempt());
				return (thrown != null) ? result.completeExceptionally(RedlockNodes.failure(thrown))
						: result.complete(reply);
			});
		return result;
	}

	private CompletionStage<AcquireReply> acquireAgain(AcquireCommand command, AcquireReply granted) {
		RedlockAcquire vote = new RedlockAcquire(this.context, command);
		RenewCommand renewal = new RenewCommand(command.key(), command.attempt(), command.ttl(), command.timeout());
		return renew(List.of(renewal)).thenCompose((replies) -> switch (replies.getFirst()) {
			case RenewReply.Renewed() -> CompletableFuture.completedFuture(granted);
			case RenewReply.Failed(StoreException cause) -> throw cause;
			case RenewReply.NotOwner() -> {
				this.context.attempts().replace(command.attempt());
				yield vote.start();
			}
		});
	}

	public boolean isConfirmed(AttemptId attempt) {
		return new RedlockConfirmations(this.context).isConfirmed(attempt);
	}

	public CompletionStage<?> requestConfirmation(AttemptId attempt) {
		return new RedlockConfirmations(this.context).request(attempt);
	}

	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		keep(command.attempt(), command.ttl());
		return new RedlockExtend(this.context, command, this.context.attempts().current(command.attempt())).start();
	}

	/**
	 * Keeps grants alive.
	 * @param commands one for each, at least one
	 */
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		commands.forEach((command) -> keep(command.attempt(), command.ttl()));
		return this.votes.renew(commands);
	}

	private void keep(AttemptId attempt, Duration ttl) {
		this.votes.noteTtl(ttl);
		this.context.attempts().keep(attempt, ttl);
	}

	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return this.votes.release(command);
	}

	public CompletionStage<@Nullable Void> abandon(AbandonCommand command) {
		return this.votes.abandon(command);
	}

	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout) {
		return this.votes.inspect(key, timeout);
	}

	public CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout) {
		return this.votes.forceRelease(key, token, timeout);
	}

	/**
	 * Looks for things that would harm locks, in each server and between them.
	 */
	public List<String> check() {
		return this.connections.check();
	}

	/**
	 * Names the servers.
	 */
	public String addresses() {
		return this.nodes.addresses();
	}

	/**
	 * Returns how many attempts are still to be taken back from servers that did not
	 * answer, or have still to be answered by some.
	 */
	public int leftBehind() {
		return this.context.attempts().open()
				+ this.context.sweepers().values().stream().mapToInt(RedlockSweeper::size).sum();
	}

	/**
	 * Suspends or resumes the connections to all servers, and waits until that is done.
	 */
	public void setSuspended(boolean suspended) {
		if (!this.closed.get() && this.suspended.getAndSet(suspended) != suspended) {
			try {
				this.connector.submit(() -> this.connections.setSuspended(suspended)).get();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			catch (ExecutionException ex) {
				throw new IllegalStateException("The Redlock connections could not be closed or reopened", ex);
			}
		}
	}

	@Override
	public void close() {
		if (this.closed.compareAndSet(false, true)) {
			// A caller of setSuspended may wait for one of the tasks.
			this.connector.shutdownNow().forEach((task) -> ((Future<?>) task).cancel(false));
			this.nodes.all().forEach(RedlockNode::close);
			// What it has still to do ends at once without servers, and answers somebody.
			this.context.timer().shutdown();
		}
	}

}
