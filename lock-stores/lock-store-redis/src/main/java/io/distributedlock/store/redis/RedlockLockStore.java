package io.distributedlock.store.redis;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.InspectableLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.SuspendableLockStore;
import io.distributedlock.spi.internal.ConfirmingStore;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.redlock.RedlockCommands;
import io.distributedlock.store.redis.redlock.RedlockSettings;
import io.distributedlock.store.redis.startup.Transports;
import io.distributedlock.store.redis.startup.TrialLock;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Locks that a majority of independent Redis servers has to agree on (Redlock). Three
 * servers stand the loss of one, five that of two. They must not be replicas of each
 * other, nor nodes of one Cluster.
 *
 * <h2>What happens</h2>
 * <ul>
 * <li><b>Acquire</b>: all servers are asked at once. With a majority the highest token is
 * written back to a majority, and the grant counts if there is still time left of its ttl
 * ({@code ttl - elapsed - 1 % - 2 ms}). Any two grants have a server in common then,
 * which makes tokens rise. Without a majority all is taken back.</li>
 * <li><b>Renewal</b> and <b>extension</b> need a majority as well. After a successful
 * renewal, the record is restored in the background on servers that lack it. A lease that
 * a majority of the servers has lost is never restored, and its holder is notified.</li>
 * <li><b>Release</b> goes to all servers, and is repeated in the background where the
 * answer was lost. It is confirmed by a majority. The lock is not held any more if so
 * many servers say so that no majority can have it. Anything else is unknown.</li>
 * </ul>
 *
 * <h2>Restarts</h2> A server that has restarted does not vote for 5 s, and the holders
 * restore their records in that pause. A holder that is paused or cut off from the server
 * at that time can lose its lock to a second caller. A kept key is restored only by the
 * instance that wrote it. {@code appendfsync always} prevents both. Tokens rise even
 * without it, unless the clocks of the servers differ by more than the restart takes.
 *
 * <h2>What it cannot do</h2> There is no queue that all servers agree on, so waiting
 * callers of other JVMs ask again and again, and nobody is served in order. Callers of
 * one JVM still hand the lock to each other.
 * <p>
 * Safe for use by many threads. Close it when done; the application's connection
 * factories stay open.
 */
public final class RedlockLockStore implements InspectableLockStore, SuspendableLockStore, ConfirmingStore {

	private final String name;

	private final String instanceId;

	private final Duration commandTimeout;

	private final RedlockCommands commands;

	private RedlockLockStore(Builder builder, RedlockCommands commands) {
		this.name = builder.name;
		this.instanceId = builder.options.instanceId();
		this.commandTimeout = builder.options.commandTimeout();
		this.commands = commands;
	}

	/**
	 * Starts to configure a store.
	 * @param nodes one connection factory for each server, at least three; their settings
	 * are used
	 * @return a builder with the defaults
	 */
	public static Builder builder(List<? extends RedisConnectionFactory> nodes) {
		return new Builder(nodes);
	}

	@Override
	public String name() {
		return this.name;
	}

	/**
	 * Returns the name under which this JVM holds locks in Redis.
	 * @return the name, unique to this store object
	 */
	public String instanceId() {
		return this.instanceId;
	}

	@Override
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		return this.commands.acquire(command);
	}

	@Override
	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		return this.commands.extend(command);
	}

	@Override
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		if (commands.isEmpty()) {
			return CompletableFuture.completedFuture(List.of());
		}
		return this.commands.renew(commands);
	}

	@Override
	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return this.commands.release(command);
	}

	@Override
	public CompletionStage<Void> abandon(AbandonCommand command) {
		return this.commands.abandon(command);
	}

	@Override
	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout) {
		return this.commands.inspect(key, timeout);
	}

	@Override
	public Optional<Instant> grantedAt(long token) {
		return Optional.of(Instant.EPOCH.plus(token, ChronoUnit.MICROS));
	}

	@Override
	public CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout) {
		return this.commands.forceRelease(key, token, timeout);
	}

	/**
	 * Looks for things that would harm locks: in each server what a single one is checked
	 * for, then servers that cannot be reached, an even number of them, and clocks that
	 * differ. Blocks for a few command timeouts, plus the connect timeout if a connection
	 * is lost.
	 * @return advice for the operator, one sentence or two for each finding, empty if all
	 * is well
	 * @throws StoreException if a server that answers cannot be used for locks at all
	 */
	public List<String> check() {
		List<String> advice = this.commands.check();
		TrialLock.run(this, this.commandTimeout);
		return advice;
	}

	/**
	 * Returns how many attempts are still to be taken back from servers that did not
	 * answer, or have still to be answered by some.
	 */
	int leftBehind() {
		return this.commands.leftBehind();
	}

	@Override
	public boolean isConfirmed(AttemptId attempt) {
		return this.commands.isConfirmed(attempt);
	}

	@Override
	public CompletionStage<?> requestConfirmation(AttemptId attempt) {
		return this.commands.requestConfirmation(attempt);
	}

	@Override
	public void suspend() {
		this.commands.setSuspended(true);
	}

	@Override
	public void resume() {
		this.commands.setSuspended(false);
	}

	@Override
	public void close() {
		this.commands.close();
	}

	@Override
	public String toString() {
		return "RedlockLockStore " + this.name + " at " + this.commands.addresses();
	}

	/**
	 * Configures a {@link RedlockLockStore}.
	 */
	public static final class Builder {

		private static final int FEWEST = 3;

		private final List<RedisConnectionFactory> servers;

		private String name = "redlock";

		private String prefix = "lock:";

		private StoreOptions options = StoreOptions.defaults();

		private Duration nodeTimeout = Duration.ofMillis(500);

		private Builder(List<? extends RedisConnectionFactory> servers) {
			if (servers.size() < FEWEST) {
				throw new IllegalArgumentException(
						"Redlock has " + servers.size() + " servers, but requires at least three independent servers."
								+ " List them in distributed-lock.redlock.nodes, or use the store \"redis\" with a"
								+ " single server.");
			}
			Set<String> addresses = new HashSet<>();
			for (RedisConnectionFactory server : servers) {
				String address = Transports.address(server);
				if (Transports.isCluster(server)) {
					throw new IllegalArgumentException("The Redlock server " + address
							+ " is a Redis Cluster. Redlock requires independent standalone servers."
							+ " Use the store \"redis\" for the Cluster.");
				}
				if (!addresses.add(address)) {
					throw new IllegalArgumentException("The Redlock server " + address + " is listed twice, and would"
							+ " have two votes. Correct distributed-lock.redlock.nodes.");
				}
			}
			this.servers = List.copyOf(servers);
		}

		/**
		 * Sets the name under which the store is configured and shown.
		 * @param name the name, {@code redlock} by default
		 * @return this
		 */
		public Builder name(String name) {
			this.name = name;
			return this;
		}

		/**
		 * Sets what all keys in Redis begin with. It must not be used by a store on one
		 * of the servers.
		 * @param prefix the prefix, {@code lock:} by default
		 * @return this
		 */
		public Builder prefix(String prefix) {
			this.prefix = prefix;
			return this;
		}

		/**
		 * Sets the name of this JVM in Redis. No two stores may have the same at the same
		 * time.
		 * @param instanceId letters, digits, dots, hyphens and underscores; by default
		 * made of host, process and chance
		 * @return this
		 */
		public Builder instanceId(String instanceId) {
			this.options = this.options.withInstanceId(instanceId);
			return this;
		}

		/**
		 * Sets how long one server may take to answer. A server that takes longer does
		 * not delay a majority that answers; it delays a command that would need it, and
		 * then is left out until it answers again.
		 * @param nodeTimeout the time, 500 ms by default
		 * @return this
		 */
		public Builder nodeTimeout(Duration nodeTimeout) {
			this.nodeTimeout = StoreOptions.checkNotTooShort("node timeout", nodeTimeout);
			return this;
		}

		/**
		 * Sets how long commands that bring no timeout of their own wait for an answer.
		 * It is also the minimum for the connect timeout of the connection factories.
		 * @param commandTimeout the time, 1 s by default
		 * @return this
		 */
		public Builder commandTimeout(Duration commandTimeout) {
			this.options = this.options.withCommandTimeout(commandTimeout);
			return this;
		}

		/**
		 * Connects to the servers. Those that cannot be reached are tried again in the
		 * background, as long as a majority can.
		 * @return the store
		 * @throws StoreException if too few servers answer, or two of them are the same;
		 * the message names them
		 */
		public RedlockLockStore build() {
			RedlockSettings settings = new RedlockSettings(this.name, this.prefix, this.nodeTimeout, this.options);
			return new RedlockLockStore(this, RedlockCommands.connect(this.servers, settings));
		}

	}

}
