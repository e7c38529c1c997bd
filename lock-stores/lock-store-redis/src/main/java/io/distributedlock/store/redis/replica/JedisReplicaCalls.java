package io.distributedlock.store.redis.replica;

import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.JedisCallerConnections;
import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.exceptions.JedisRedirectionException;
import redis.clients.jedis.util.JedisClusterCRC16;
import redis.clients.jedis.util.Pool;

import org.springframework.data.redis.connection.RedisConnection;

/**
 * Calls that wait for replicas, with Jedis: on a few threads and connections of their
 * own, each for one call at a time. Script and WAIT are written before either is
 * answered, so both go over the same connection or none is believed; see
 * {@link LettuceReplicaCalls}.
 */
public final class JedisReplicaCalls implements ReplicaCalls {

	private static final Logger logger = LoggerFactory.getLogger("io.distributedlock.store.redis.JedisReplicaCalls");

	private static final int THREADS = CONNECTIONS;

	private static final int MOST_REDIRECTS = 5;

	private final JedisClient client;

	/** Null if each call borrows its connection from the client. */
	private final @Nullable JedisCallerConnections connections;

	private final ThreadPoolExecutor executor;

	/** See {@link ReplicaCall#renews()}. */
	private final ThreadPoolExecutor renewals;

	private final AtomicBoolean refreshing = new AtomicBoolean();

	public JedisReplicaCalls(JedisClient client) {
		this.client = client;
		this.connections = client.callerConnections();
		this.executor = executor("replicas");
		this.renewals = executor("renewals");
	}

	private static ThreadPoolExecutor executor(String name) {
		ThreadPoolExecutor executor = new ThreadPoolExecutor(THREADS, THREADS, 30, TimeUnit.SECONDS,
				new LinkedBlockingQueue<>(), DaemonThreads.numbered("distributed-lock-redis-" + name));
		executor.allowCoreThreadTimeOut(true);
		return executor;
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			RedisTransport.ReplicatedAnswer answer) {
		ReplicaCall call = new ReplicaCall(script, withSource, keys, arguments, false, 0, answer);
		try {
			(call.renews() ? this.renewals : this.executor).execute(() -> {
				if (answer.wanted()) {
					runNow(call);
				}
			});
		}
		catch (RejectedExecutionException ex) {
			answer.script(null, StoreFailures.notExecuted("The lock store is closed.", ex));
		}
	}

	private void runNow(ReplicaCall first) {
		ReplicaCall call = first;
		JedisRedirectionException redirection = null;
		while (true) {
			try {
				send(call, redirection);
				return;
			}
			catch (JedisRedirectionException ex) {
				if (call.redirects() == MOST_REDIRECTS) {
					call.answer().script(null, ex);
					return;
				}
				redirection = ex;
				call = call.redirected(ex instanceof JedisAskDataException);
			}
			catch (NoConnection ex) {
				if (call.redirects() == MOST_REDIRECTS || !call.answer().wanted() || !ex.elsewhere()) {
					call.answer().script(null, RedisErrors.notSent(ex, this.client.address()));
					return;
				}
				redirection = null;
				call = call.redirected(false);
			}
		}
	}

	private void send(ReplicaCall call, @Nullable JedisRedirectionException redirection) {
		if (this.connections != null) {
			sendWhenAvailable(this.connections, call);
			return;
		}
		try (RedisConnection spring = connection()) {
			if (spring.getNativeConnection() instanceof Jedis single) {
				this.client.applyCommandTimeout(single.getConnection());
				sendOn(single.getConnection(), call);
			}
			else {
				sendToCluster((UnifiedJedis) spring.getNativeConnection(), call, redirection);
			}
		}
		catch (JedisRedirectionException | NoConnection ex) {
			throw ex;
		}
		catch (RuntimeException ex) {
			call.answer().script(null, ex);
		}
	}

	private void sendWhenAvailable(JedisCallerConnections connections, ReplicaCall call) {
		try {
			connections.whenAvailable(call.answer()::wanted, (connection) -> {
				sendOn(connection, call);
				return call;
			});
		}
		catch (RuntimeException ex) {
			call.answer().script(null, ex);
		}
	}

	private RedisConnection connection() {
		try {
			return this.client.connections().getConnection();
		}
		catch (RuntimeException ex) {
			throw new NoConnection(ex, false);
		}
	}

	private void sendToCluster(UnifiedJedis cluster, ReplicaCall call,
			@Nullable JedisRedirectionException redirection) {
		byte[] key = call.keys().get(0);
		if (redirection instanceof JedisMovedDataException) {
			refresh(cluster, key);
		}
		try (Connection node = node(cluster, key, redirection)) {
			sendOn(node, call);
		}
		catch (JedisConnectionException ex) {
			call.answer().script(null, ex);
			refresh(cluster, key);
		}
	}

	/**
	 * Returns a connection to a node for one call alone.
	 */
	private Connection node(UnifiedJedis cluster, byte[] key, @Nullable JedisRedirectionException redirection) {
		Pool<Connection> target = (redirection != null)
				? JedisReplicaConnections.all(cluster).get(redirection.getTargetNode().toString()) : null;
		try {
			return (target != null) ? target.getResource()
					: JedisReplicaConnections.ofSlot(cluster, JedisClusterCRC16.getSlot(key));
		}
		catch (RuntimeException ex) {
			throw new NoConnection(ex, refresh(cluster, key));
		}
	}

	/**
	 * A command that it routes itself makes the client learn where the slots are now.
	 * @return whether it has found a node that serves the key
	 */
	private boolean refresh(UnifiedJedis cluster, byte[] key) {
		if (this.refreshing.compareAndSet(false, true)) {
			try {
				cluster.pttl(key);
				return true;
			}
			catch (RuntimeException ex) {
				logger.debug("No node serves the slot of a lock", ex);
			}
			finally {
				this.refreshing.set(false);
			}
		}
		return false;
	}

	private void sendOn(Connection connection, ReplicaCall call) {
		write(connection, call, call.answer().demanded());
		call.answer().script(scriptAnswer(connection, call), null);
		try {
			call.answer().replicas(((Long) connection.getOne()).intValue());
		}
		catch (RuntimeException ex) {
			// Which answers are still to come is not certain any more.
			connection.setBroken();
			call.answer().unknown(ex);
		}
	}

	private void write(Connection connection, ReplicaCall call, int replicas) {
		byte[][] parameters = new byte[2 + call.keys().size() + call.arguments().size()][];
		parameters[0] = call.withSource() ? call.script().source() : call.script().digest();
		parameters[1] = Ascii.bytes(call.keys().size());
		int at = 2;
		for (byte[] key : call.keys()) {
			parameters[at++] = key;
		}
		for (byte[] argument : call.arguments()) {
			parameters[at++] = argument;
		}
		if (call.asking()) {
			connection.sendCommand(Command.ASKING);
		}
		connection.sendCommand(call.withSource() ? Command.EVAL : Command.EVALSHA, parameters);
		connection.sendCommand(Command.WAIT, Ascii.bytes(replicas), Ascii.bytes(call.patience()));
	}

	/**
	 * Whatever the script says, the answers behind it have to be read before the
	 * connection can serve the next call.
	 */
	private List<byte[]> scriptAnswer(Connection connection, ReplicaCall call) {
		try {
			if (call.asking()) {
				connection.getOne();
			}
			return Answer.strings(connection.getOne());
		}
		catch (RuntimeException ex) {
			if (!connection.isBroken()) {
				readAway(connection, call);
			}
			throw ex;
		}
	}

	private void readAway(Connection connection, ReplicaCall call) {
		if (!connection.isBroken()) {
			try {
				connection.getOne();
			}
			catch (JedisDataException ex) {
				logger.debug("Redis also rejected a command that followed a rejected script", ex);
			}
			catch (RuntimeException ex) {
				connection.setBroken();
			}
		}
	}

	@Override
	public void ping() {
		if (this.connections != null) {
			this.connections.ping();
		}
	}

	@Override
	public void close() {
		this.executor.shutdownNow();
		this.renewals.shutdownNow();
		try {
			if (this.connections != null) {
				this.connections.close(System.nanoTime());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		this.client.close();
	}

	/**
	 * There was no connection, so the call was not sent.
	 */
	private static final class NoConnection extends RuntimeException {

		private static final long serialVersionUID = 1L;

		private final boolean elsewhere;

		/**
		 * Makes it.
		 * @param cause what the client said
		 * @param elsewhere whether another node has been found to serve the key
		 */
		NoConnection(Throwable cause, boolean elsewhere) {
			super(cause.getMessage(), cause);
			this.elsewhere = elsewhere;
		}

		boolean elsewhere() {
			return this.elsewhere;
		}

	}

}
