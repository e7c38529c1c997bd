package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.store.redis.client.JedisCallerConnections;
import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPool;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

import org.springframework.data.redis.connection.RedisConnection;

/**
 * Borrows the Jedis connections for calls that wait for replicas. A connection occupies a
 * thread while it is in use.
 */
@SuppressWarnings("deprecation")
final class JedisReplicaConnections {

	private static final Logger logger = LoggerFactory.getLogger(JedisReplicaConnections.class);

	/** All idle connections of a Jedis pool can be stale. */
	private static final int MAX_STALE = 20;

	private final JedisClient shared;

	private final LazyClient<JedisClient> single;

	private final Duration timeout;

	JedisReplicaConnections(JedisClient shared, Supplier<JedisClient> connector, Duration timeout) {
		this.shared = shared;
		this.single = new LazyClient<>(connector, JedisClient::close);
		this.timeout = timeout;
	}

	/**
	 * Opens a connection. Blocks.
	 * @param node the primary
	 * @param key a key that the primary serves
	 * @param router provides the threads
	 */
	ReplicaConnection open(NodeAddress node, byte[] key, ReplicaRouter router) {
		Supplier<Borrowed> source = this.shared.cluster() ? () -> borrow(pool(node, key)) : this::borrow;
		Borrowed borrowed = verified(source);
		if (this.shared.sharesLogin()) {
			borrowed.returnToPool();
			return new Link(null, source, router);
		}
		return new Link(borrowed, source, router);
	}

	/** Returns the pools of the Cluster nodes that Jedis knows, by their address. */
	Map<String, ConnectionPool> nodes() {
		UnifiedJedis client = cluster();
		return (client instanceof JedisCluster older) ? older.getClusterNodes() : Newer.nodes(client);
	}

	/** Sends a command that Jedis routes itself, so that it finds the node of a key. */
	void discover(byte[] key) {
		this.shared.execute(key, () -> cluster().pttl(key));
	}

	Connection borrowVerified(ConnectionPool node) {
		return verified(() -> borrow(node)).connection();
	}

	void close() {
		this.single.close();
	}

	private UnifiedJedis cluster() {
		try (RedisConnection spring = this.shared.connections().getConnection()) {
			return (UnifiedJedis) spring.getNativeConnection();
		}
	}

	private ConnectionPool pool(NodeAddress node, byte[] key) {
		if (!nodes().containsKey(node.toString())) {
			discover(key);
		}
		ConnectionPool pool = nodes().get(node.toString());
		if (pool == null) {
			throw new JedisConnectionException("Failed to connect to " + node + ", because Jedis does not know it");
		}
		return pool;
	}

	private static Borrowed borrow(ConnectionPool node) {
		Connection connection = node.getResource();
		return new Borrowed(connection, connection);
	}

	private Borrowed borrow() {
		if (this.shared.sharesLogin()) {
			// Only the pool of a shared client renews a token login.
			try (RedisConnection spring = this.shared.connections().getConnection()) {
				Connection connection = JedisCallerConnections.borrowFromSharedClient(spring.getNativeConnection());
				if (connection != null) {
					return new Borrowed(connection, connection);
				}
			}
		}
		RedisConnection spring = this.single.get().connections().getConnection();
		return new Borrowed(((Jedis) spring.getNativeConnection()).getConnection(), spring);
	}

	private Borrowed verified(Supplier<Borrowed> source) {
		for (int stale = 0;; stale++) {
			Borrowed borrowed = source.get();
			try {
				ping(borrowed.connection());
				return borrowed;
			}
			catch (RuntimeException ex) {
				borrowed.connection().setBroken();
				borrowed.returnToPool();
				if (stale == MAX_STALE || RedisErrors.of(ex) != RedisErrors.CONNECTION) {
					throw ex;
				}
			}
		}
	}

	private void ping(Connection connection) {
		setTimeout(connection, 0);
		try {
			connection.ping();
		}
		catch (JedisDataException ex) {
			if (!ReplicaBatch.leavesConnectionUsable(ex)) {
				throw ex;
			}
		}
	}

	private void setTimeout(Connection connection, long additionalMillis) {
		connection.setSoTimeout((int) Math.min(this.timeout.toMillis() + additionalMillis, Integer.MAX_VALUE));
	}

	private static void writeScript(Connection connection, ReplicaCall call) {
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
	}

	private static void writeWait(Connection connection, ReplicaBatch batch) {
		// Jedis would reconnect, and a new connection has written nothing.
		if (!connection.isConnected()) {
			throw new JedisConnectionException("Connection closed");
		}
		connection.sendCommand(Command.WAIT, Ascii.bytes(batch.replicas()), Ascii.bytes(batch.timeoutMillis()));
	}

	private static void readScript(Connection connection, ReplicaBatch batch, int index) {
		if (batch.call(index).asking()) {
			read(connection);
		}
		Object reply = read(connection);
		if (reply instanceof JedisDataException error) {
			batch.scriptReplied(index, null, error);
		}
		else {
			batch.scriptReplied(index, Answer.strings(reply), null);
		}
	}

	/** Returns the next reply, which is an exception if the server sent an error. */
	private static @Nullable Object read(Connection connection) {
		try {
			return connection.getOne();
		}
		catch (JedisDataException ex) {
			return ex;
		}
	}

	private final class Link implements ReplicaConnection {

		private final Supplier<Borrowed> source;

		private final ReplicaRouter router;

		/** Null with a token login, which Jedis renews only in its pool. */
		private volatile @Nullable Borrowed held;

		Link(@Nullable Borrowed held, Supplier<Borrowed> source, ReplicaRouter router) {
			this.held = held;
			this.source = source;
			this.router = router;
		}

		/** A blocking client notices a loss only when it uses the connection. */
		@Override
		public boolean isOpen() {
			return true;
		}

		@Override
		public void send(ReplicaBatch batch) {
			use((connection) -> exchange(connection, batch)).whenComplete((done, error) -> {
				if (error != null) {
					batch.failed((error instanceof CompletionException) ? error.getCause() : error);
				}
			});
		}

		private void exchange(Connection connection, ReplicaBatch batch) {
			setTimeout(connection, 0);
			for (int i = 0; i < batch.size(); i++) {
				writeScript(connection, batch.call(i));
			}
			writeWait(connection, batch);
			for (int i = 0; i < batch.size(); i++) {
				readScript(connection, batch, i);
			}
			while (true) {
				setTimeout(connection, batch.timeoutMillis());
				int acknowledged = ((Long) connection.getOne()).intValue();
				if (!batch.waitReplied(acknowledged)) {
					return;
				}
				writeWait(connection, batch);
			}
		}

		@Override
		public CompletionStage<?> ping() {
			return use(JedisReplicaConnections.this::ping);
		}

		private CompletionStage<?> use(Consumer<Connection> commands) {
			return this.router.inBackground(() -> {
				Borrowed kept = this.held;
				Borrowed borrowed = (kept != null) ? kept : borrowForOneUse();
				try {
					commands.accept(borrowed.connection());
					return true;
				}
				catch (RuntimeException | Error ex) {
					if (!(ex instanceof JedisDataException) || !ReplicaBatch.leavesConnectionUsable(ex)) {
						// Replies may still arrive, and no other command must read them.
						borrowed.connection().setBroken();
					}
					throw ex;
				}
				finally {
					if (kept == null) {
						if (!borrowed.connection().isBroken()) {
							setTimeout(borrowed.connection(), 0);
						}
						borrowed.returnToPool();
					}
				}
			});
		}

		private Borrowed borrowForOneUse() {
			try {
				return this.source.get();
			}
			catch (RuntimeException ex) {
				throw RedisErrors.notSent(ex, JedisReplicaConnections.this.shared.address());
			}
		}

		/** Jedis cannot be interrupted. The use ends with the socket timeout. */
		@Override
		public void abort() {
		}

		@Override
		public void close() {
			Borrowed borrowed = this.held;
			this.held = null;
			if (borrowed != null) {
				// The pool may connect to replace a broken connection.
				this.router.inBackground(() -> {
					borrowed.connection().setBroken();
					return borrowed.returnToPool();
				}).exceptionally((closed) -> borrowed.returnToPool());
			}
		}

	}

	/**
	 * A connection that is out of its pool.
	 *
	 * @param connection the connection
	 * @param handle returns the connection to the pool when it is closed
	 */
	private record Borrowed(Connection connection, AutoCloseable handle) {

		boolean returnToPool() {
			try {
				this.handle.close();
				return true;
			}
			catch (Exception ex) {
				logger.debug("Could not return a Redis connection to its pool", ex);
				return false;
			}
		}

	}

	/**
	 * Spring Data Redis 4.1 and later use another class for the Cluster client. Older
	 * versions of Jedis do not have it, so it is loaded only when it is used.
	 */
	private static final class Newer {

		private Newer() {
		}

		static Map<String, ConnectionPool> nodes(UnifiedJedis client) {
			return ((RedisClusterClient) client).getClusterNodes();
		}

	}

}
