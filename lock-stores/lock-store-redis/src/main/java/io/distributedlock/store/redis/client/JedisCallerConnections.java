package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;

import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.args.Rawable;
import redis.clients.jedis.exceptions.JedisDataException;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * A few connections that are borrowed from the Jedis pool in advance. Borrowing can
 * resolve a host name and connect, which has no reliable time limit. So a caller that
 * finds no idle connection has one borrowed in the background for later calls.
 * <p>
 * A connection has one user at a time, because it is taken out of its slot atomically. It
 * holds a permit from before it is borrowed until it is returned, so it always finds a
 * free slot. A thread that puts a connection into a slot or into {@code returning} checks
 * for closing afterwards, and {@link #close} empties both, so none is left behind.
 */
final class JedisCallerConnections implements CallerConnections {

	/** The maximum number of connections. */
	static final int LIMIT = 4;

	private static final Logger logger = LoggerFactory.getLogger(JedisCallerConnections.class);

	private final RedisConnectionFactory factory;

	private final Executor background;

	private final AtomicReferenceArray<@Nullable Borrowed> idle = new AtomicReferenceArray<>(LIMIT);

	private final Queue<Borrowed> returning = new ConcurrentLinkedQueue<>();

	private final Semaphore permits = new Semaphore(LIMIT);

	private volatile boolean closed;

	JedisCallerConnections(RedisConnectionFactory factory, Executor background) {
		this.factory = factory;
		this.background = background;
	}

	@Override
	public boolean run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments, long deadline,
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		Borrowed borrowed = take();
		if (borrowed == null) {
			borrowInBackground();
			return false;
		}
		Connection connection = borrowed.connection();
		Object reply;
		try {
			long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
			connection.setSoTimeout((int) Math.max(1, Math.min(millis, Integer.MAX_VALUE)));
			connection.sendCommand(command(script, withSource, keys, arguments));
			reply = connection.getOne();
		}
		catch (Throwable ex) {
			failed(borrowed, ex);
			answer.accept(null, ex);
			return true;
		}
		put(borrowed);
		answer.accept(Answer.strings(reply), null);
		return true;
	}

	private static CommandArguments command(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		CommandArguments command = new CommandArguments(withSource ? Command.EVAL : Command.EVALSHA);
		add(command, withSource ? script.source() : script.digest());
		add(command, Ascii.bytes(keys.size()));
		for (int i = 0; i < keys.size(); i++) {
			add(command, keys.get(i));
		}
		for (int i = 0; i < arguments.size(); i++) {
			add(command, arguments.get(i));
		}
		return command;
	}

	// Jedis 5.0 has no overload for Rawable.
	private static void add(CommandArguments command, byte[] argument) {
		command.add((Object) new Bytes(argument));
	}

	private void failed(Borrowed borrowed, Throwable failure) {
		if (failure instanceof JedisDataException && !borrowed.connection().isBroken()) {
			// The server has replied with an error.
			put(borrowed);
			return;
		}
		// The reply may still arrive, and the next command must not read it.
		borrowed.connection().setBroken();
		this.returning.add(borrowed);
		returnIdle();
	}

	private @Nullable Borrowed take() {
		for (int i = 0; i < LIMIT; i++) {
			Borrowed borrowed = this.idle.get(i);
			if (borrowed != null && this.idle.compareAndSet(i, borrowed, null)) {
				return borrowed;
			}
		}
		return null;
	}

	private void put(Borrowed borrowed) {
		int slot = 0;
		while (!this.idle.compareAndSet(slot, null, borrowed)) {
			slot = (slot + 1) % LIMIT;
		}
		if (this.closed) {
			returnAll();
		}
	}

	private void takeAllForReturn() {
		for (int i = 0; i < LIMIT; i++) {
			Borrowed borrowed = this.idle.getAndSet(i, null);
			if (borrowed != null) {
				this.returning.add(borrowed);
			}
		}
	}

	private void borrowInBackground() {
		if (this.permits.availablePermits() > 0) {
			try {
				this.background.execute(this::borrow);
			}
			catch (RejectedExecutionException ex) {
				logger.debug("Not borrowing a Redis connection, because the lock store is closed", ex);
			}
		}
	}

	private void borrow() {
		if (!this.permits.tryAcquire()) {
			return;
		}
		try {
			RedisConnection spring = this.factory.getConnection();
			if (spring.getNativeConnection() instanceof Jedis jedis) {
				put(new Borrowed(jedis.getConnection(), jedis.getConnection().getSoTimeout(), spring));
				return;
			}
			try (spring) {
				Connection connection = SharedClient.borrow(spring.getNativeConnection());
				put(new Borrowed(connection, connection.getSoTimeout(), connection));
			}
		}
		catch (RuntimeException ex) {
			// Commands use the command threads meanwhile, and report the cause.
			this.permits.release();
			logger.debug("Could not borrow a Redis connection for calling threads", ex);
		}
	}

	@Override
	public void returnIdle() {
		takeAllForReturn();
		if (this.returning.isEmpty()) {
			return;
		}
		try {
			this.background.execute(this::returnAfterCheck);
		}
		catch (RejectedExecutionException ex) {
			returnAll();
		}
	}

	/**
	 * The pool counts idle time from the return, so each connection is used once before.
	 * After a failure, the remaining connections are discarded without a check.
	 */
	private void returnAfterCheck() {
		boolean usable = true;
		for (Borrowed borrowed = this.returning.poll(); borrowed != null; borrowed = this.returning.poll()) {
			usable = usable && responds(borrowed);
			returnToPool(borrowed, usable);
		}
	}

	private static boolean responds(Borrowed borrowed) {
		Connection connection = borrowed.connection();
		if (connection.isBroken()) {
			return false;
		}
		try {
			connection.setSoTimeout(borrowed.timeout());
			return connection.ping();
		}
		catch (RuntimeException ex) {
			logger.debug("An idle Redis connection did not respond", ex);
			return false;
		}
	}

	private void returnAll() {
		takeAllForReturn();
		for (Borrowed borrowed = this.returning.poll(); borrowed != null; borrowed = this.returning.poll()) {
			returnToPool(borrowed, false);
		}
	}

	private void returnToPool(Borrowed borrowed, boolean usable) {
		if (!usable) {
			borrowed.connection().setBroken();
		}
		try {
			borrowed.handle().close();
		}
		catch (Exception ex) {
			logger.debug("Could not return a Redis connection to its pool", ex);
		}
		finally {
			this.permits.release();
		}
	}

	@Override
	public void close(long deadline) throws InterruptedException {
		this.closed = true;
		returnAll();
		if (this.permits.tryAcquire(LIMIT, deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
			this.permits.release(LIMIT);
		}
		else {
			logger.debug("A Redis connection is still in use, and is closed when its command has ended");
		}
	}

	/**
	 * A connection that is out of the pool.
	 *
	 * @param connection the connection
	 * @param timeout its original socket timeout, in milliseconds
	 * @param handle returns the connection to the pool when it is closed
	 */
	private record Borrowed(Connection connection, int timeout, AutoCloseable handle) {
	}

	/**
	 * An argument that Jedis does not copy.
	 *
	 * @param getRaw the bytes
	 */
	private record Bytes(byte[] getRaw) implements Rawable {
	}

	/**
	 * Spring Data Redis 4.1 and later share one client between connections. Older
	 * versions of Jedis do not have its class, so it is loaded only when it is used.
	 */
	private static final class SharedClient {

		private SharedClient() {
		}

		static Connection borrow(Object client) {
			return ((RedisClient) client).getPool().getResource();
		}

	}

}
