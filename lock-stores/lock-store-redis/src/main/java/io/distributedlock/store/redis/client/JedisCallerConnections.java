package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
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
 * The connections to one server, borrowed from the Jedis pool in advance. Connecting can
 * be slow, and fails if the server has reached {@code maxclients}. A command therefore
 * never connects. It requests another connection in the background, and uses the first
 * one that becomes available.
 * <p>
 * A connection has one user at a time, because it is taken from the queue atomically. A
 * thread that adds a connection to the queue checks for closing afterwards, and
 * {@link #close} empties the queue, so none is left behind.
 */
public final class JedisCallerConnections implements CallerConnections {

	/** No connection is requested beyond this number: a full window and 4 other calls. */
	static final int LIMIT = 20;

	private static final long POLL_MILLIS = 5;

	/**
	 * A connection that was used this recently needs no ping before the next heartbeat.
	 */
	private static final long RECENT = Duration.ofSeconds(3).toNanos();

	private static final Logger logger = LoggerFactory.getLogger(JedisCallerConnections.class);

	private final RedisConnectionFactory factory;

	private final String address;

	private final Duration timeout;

	private final ExecutorService background = Executors
		.newCachedThreadPool(DaemonThreads.withCurrentValues(() -> "distributed-lock-redis-connect"));

	/** Passes a connection directly to the thread that has waited longest. */
	private final BlockingQueue<Borrowed> idle = new LinkedTransferQueue<>();

	/** The number of connections that are idle or in use. */
	private final AtomicInteger held = new AtomicInteger();

	private final AtomicReference<Attempt> lastAttempt = new AtomicReference<>(
			new Attempt(System.nanoTime(), false, CompletableFuture.completedFuture(true)));

	private volatile boolean closed;

	JedisCallerConnections(RedisConnectionFactory factory, String address, Duration timeout) {
		this.factory = factory;
		this.address = address;
		this.timeout = timeout;
	}

	@Override
	public boolean supports(Object nativeConnection) {
		return nativeConnection instanceof Jedis || SharedClient.hasPool(nativeConnection);
	}

	@Override
	public boolean run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments, long deadline,
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		Borrowed borrowed = this.idle.poll();
		if (borrowed == null) {
			return false;
		}
		Object reply;
		try {
			reply = use(borrowed, deadline - System.nanoTime(),
					(connection) -> send(connection, command(script, withSource, keys, arguments)));
		}
		catch (Throwable ex) {
			answer.accept(null, ex);
			return true;
		}
		answer.accept(Answer.strings(reply), null);
		return true;
	}

	@Override
	public List<byte[]> runWhenAvailable(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments, BooleanSupplier wanted) {
		return Answer.strings(
				whenAvailable(wanted, (connection) -> send(connection, command(script, withSource, keys, arguments))));
	}

	@Override
	public void publish(byte[] channel, byte[] message) {
		execute(Command.PUBLISH, channel, message);
	}

	@Override
	public String info(String section) {
		return (execute(Command.INFO, Ascii.bytes(section)) instanceof byte[] text) ? Ascii.text(text) : "";
	}

	private Object execute(Command command, byte[]... arguments) {
		long deadline = System.nanoTime() + this.timeout.toNanos();
		try {
			return whenAvailable(() -> deadline - System.nanoTime() > 0, (connection) -> {
				connection.sendCommand(command, arguments);
				return connection.getOne();
			});
		}
		catch (RuntimeException ex) {
			throw RedisErrors.translate(ex, this.address);
		}
	}

	/**
	 * Runs commands on the next connection that becomes available.
	 * @param <T> the type of the result
	 * @param wanted whether to continue waiting for a connection
	 * @param commands sends the commands and reads all their replies
	 * @return the result of the commands
	 * @throws StoreException if there was no connection, so that nothing was sent
	 */
	public <T> T whenAvailable(BooleanSupplier wanted, Function<Connection, T> commands) {
		return use(await(wanted), this.timeout.toNanos(), commands);
	}

	private static Object send(Connection connection, CommandArguments command) {
		connection.sendCommand(command);
		return connection.getOne();
	}

	private static CommandArguments command(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		CommandArguments command = new CommandArguments(withSource ? Command.EVAL : Command.EVALSHA);
		command.add(new Bytes(withSource ? script.source() : script.digest()));
		command.add(new Bytes(Ascii.bytes(keys.size())));
		for (int i = 0; i < keys.size(); i++) {
			command.add(new Bytes(keys.get(i)));
		}
		for (int i = 0; i < arguments.size(); i++) {
			command.add(new Bytes(arguments.get(i)));
		}
		return command;
	}

	private <T> T use(Borrowed borrowed, long timeoutNanos, Function<Connection, T> commands) {
		Connection connection = borrowed.connection();
		try {
			setTimeout(connection, timeoutNanos);
			return commands.apply(connection);
		}
		catch (RuntimeException | Error ex) {
			if (!(ex instanceof JedisDataException)) {
				// The reply may still arrive, and the next command must not read it.
				connection.setBroken();
			}
			throw ex;
		}
		finally {
			if (connection.isBroken()) {
				returnToPool(borrowed);
				takeIdle().forEach((other) -> inBackground(() -> check(other, true)));
			}
			else {
				put(borrowed);
			}
		}
	}

	private static void setTimeout(Connection connection, long nanos) {
		connection.setSoTimeout((int) Math.max(1, Math.min(TimeUnit.NANOSECONDS.toMillis(nanos), Integer.MAX_VALUE)));
	}

	private Borrowed await(BooleanSupplier wanted) {
		Borrowed borrowed = this.idle.poll();
		try {
			while (borrowed == null && !this.closed && wanted.getAsBoolean()) {
				Attempt attempt = requestConnection();
				borrowed = this.idle.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
				if (borrowed == null && attempt.essential() && this.held.get() == 0) {
					// Throws if the attempt has failed.
					attempt.outcome().getNow(false);
				}
			}
		}
		catch (CompletionException ex) {
			throw RedisErrors.notSent(Objects.requireNonNullElse(ex.getCause(), ex), this.address);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		if (borrowed == null) {
			throw RedisErrors.timedOut(this.address, false);
		}
		return borrowed;
	}

	/**
	 * Starts to borrow a connection if that is due. An attempt that hangs delays the next
	 * one by one command timeout, and so does an attempt that fails while other
	 * connections work.
	 * @return the latest attempt
	 */
	private Attempt requestConnection() {
		Attempt last = this.lastAttempt.get();
		long now = System.nanoTime();
		int count = this.held.get();
		boolean due = now - last.start() >= this.timeout.toNanos()
				|| (last.outcome().isDone() && (count == 0 || !last.outcome().isCompletedExceptionally()));
		if (due && count < LIMIT) {
			Attempt next = new Attempt(now, count == 0, new CompletableFuture<>());
			if (this.lastAttempt.compareAndSet(last, next)) {
				inBackground(() -> borrow(next.outcome()));
			}
		}
		return this.lastAttempt.get();
	}

	private void borrow(CompletableFuture<Boolean> outcome) {
		try {
			if (!this.closed) {
				Borrowed borrowed = borrow();
				this.held.incrementAndGet();
				put(borrowed);
			}
			outcome.complete(true);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not open a connection to Redis at {}", this.address, ex);
			outcome.completeExceptionally(ex);
		}
	}

	private Borrowed borrow() {
		RedisConnection spring = this.factory.getConnection();
		if (spring.getNativeConnection() instanceof Jedis jedis) {
			return new Borrowed(jedis.getConnection(), spring, System.nanoTime());
		}
		try (spring) {
			Connection connection = SharedClient.borrow(spring.getNativeConnection());
			return new Borrowed(connection, connection, System.nanoTime());
		}
	}

	/**
	 * Borrows a connection from the pool of a shared client. The caller must close it.
	 * @param nativeConnection the native connection of the factory
	 * @return the connection, or null if the factory has no shared client with a pool
	 */
	public static @Nullable Connection borrowFromSharedClient(Object nativeConnection) {
		return (!(nativeConnection instanceof Jedis) && SharedClient.hasPool(nativeConnection))
				? SharedClient.borrow(nativeConnection) : null;
	}

	private void put(Borrowed borrowed) {
		this.idle.add(new Borrowed(borrowed.connection(), borrowed.handle(), System.nanoTime()));
		if (this.closed) {
			takeIdle().forEach(this::returnToPool);
		}
	}

	private List<Borrowed> takeIdle() {
		List<Borrowed> taken = new ArrayList<>();
		this.idle.drainTo(taken);
		return taken;
	}

	@Override
	public void ping() {
		List<Borrowed> taken = takeUnused();
		boolean noneLeft = taken.size() >= this.held.get();
		taken.forEach((borrowed) -> inBackground(() -> check(borrowed, noneLeft && borrowed == taken.get(0))));
		if (this.held.get() == 0) {
			requestConnection();
		}
	}

	/**
	 * Leaves recently used connections to the commands, which would otherwise wait for
	 * the pings. Commands use all connections in turn, so even a light load would keep
	 * all of them in use after a burst. Half of the idle ones are therefore taken in any
	 * case, unless there is only one connection.
	 */
	private List<Borrowed> takeUnused() {
		long now = System.nanoTime();
		int spares = (this.held.get() > 1) ? Math.max(1, this.idle.size() / 2) : 0;
		List<Borrowed> taken = new ArrayList<>();
		for (Borrowed borrowed : this.idle) {
			boolean spare = taken.size() < spares;
			if ((spare || now - borrowed.idleSince() >= RECENT) && this.idle.remove(borrowed)) {
				taken.add(borrowed);
			}
		}
		return taken;
	}

	/**
	 * The pool counts idle time from the return, so a connection is also checked if it is
	 * not kept.
	 */
	private void check(Borrowed borrowed, boolean keep) {
		Connection connection = borrowed.connection();
		try {
			setTimeout(connection, this.timeout.toNanos());
			connection.ping();
		}
		catch (RuntimeException ex) {
			logger.debug("An idle Redis connection did not respond", ex);
			connection.setBroken();
		}
		if (keep && !connection.isBroken()) {
			put(borrowed);
		}
		else {
			returnToPool(borrowed);
		}
	}

	/**
	 * Runs in the background, because the pool may connect to replace a broken
	 * connection.
	 */
	private void returnToPool(Borrowed borrowed) {
		this.held.decrementAndGet();
		inBackground(() -> {
			try {
				borrowed.handle().close();
			}
			catch (Exception ex) {
				logger.debug("Could not return a Redis connection to its pool", ex);
			}
		});
	}

	private void inBackground(Runnable task) {
		try {
			this.background.execute(task);
		}
		catch (RejectedExecutionException ex) {
			// Connections must also be returned after closing.
			task.run();
		}
	}

	@Override
	public void close(long deadline) throws InterruptedException {
		this.closed = true;
		this.background.shutdown();
		takeIdle().forEach(this::returnToPool);
		this.background.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
		while (this.held.get() > 0 && deadline - System.nanoTime() > 0) {
			Thread.sleep(POLL_MILLIS);
		}
	}

	/**
	 * A connection that is out of the pool.
	 *
	 * @param connection the connection
	 * @param handle returns the connection to the pool when it is closed
	 * @param idleSince the {@link System#nanoTime()} at which its latest use ended
	 */
	private record Borrowed(Connection connection, AutoCloseable handle, long idleSince) {
	}

	/**
	 * An attempt to borrow a connection.
	 *
	 * @param start the {@link System#nanoTime()} at which it began
	 * @param essential whether there was no other connection at that time
	 * @param outcome completes when the attempt has ended
	 */
	private record Attempt(long start, boolean essential, CompletableFuture<Boolean> outcome) {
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

		static boolean hasPool(Object client) {
			try {
				return ((RedisClient) client).getPool() != null;
			}
			catch (ClassCastException ex) {
				return false;
			}
		}

		static Connection borrow(Object client) {
			return ((RedisClient) client).getPool().getResource();
		}

	}

}
