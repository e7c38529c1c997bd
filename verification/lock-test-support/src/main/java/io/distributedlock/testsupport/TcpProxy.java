package io.distributedlock.testsupport;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on 127.0.0.1 that injects network faults between a client and a server.
 * <ul>
 * <li>The {@code hold} methods delay data until {@link #resume()}. Neither side is
 * notified.</li>
 * <li>The {@code discard} methods and {@link #disconnect()} lose data, and apply until
 * {@link #restore()}.</li>
 * </ul>
 */
public final class TcpProxy implements AutoCloseable {

	private final int port;

	private volatile ServerSocket listener;

	private volatile CompletableFuture<Void> acceptorEnded = new CompletableFuture<>();

	private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

	private final AtomicInteger accepted = new AtomicInteger();

	private final AtomicInteger roundTrips = new AtomicInteger();

	private final ReentrantLock mutex = new ReentrantLock();

	private final Condition resumed = this.mutex.newCondition();

	private volatile int targetPort;

	private volatile boolean holdingRequests;

	/** Replies are held on the connections up to this number. */
	private volatile int lastHeldConnection;

	private volatile boolean discardingReplies;

	private volatile @Nullable String discardTrigger;

	private final Map<String, CompletableFuture<byte[]>> interceptions = new ConcurrentHashMap<>();

	private volatile boolean disconnected;

	private volatile boolean refusing;

	private volatile int connectionToDrop;

	private volatile int requestsBeforeDrop;

	private volatile boolean dropped;

	private volatile Duration setupDelay = Duration.ZERO;

	private volatile Supplier<Duration> requestDelay = () -> Duration.ZERO;

	private volatile @Nullable String holdTrigger;

	/**
	 * Starts a proxy on a free port.
	 * @param targetPort the port of the server
	 */
	public TcpProxy(int targetPort) {
		this(0, targetPort);
	}

	/**
	 * Starts a proxy on the given port.
	 * @param port the port of the proxy
	 * @param targetPort the port of the server
	 */
	public TcpProxy(int port, int targetPort) {
		this.targetPort = targetPort;
		this.listener = listen(port);
		this.port = this.listener.getLocalPort();
	}

	private ServerSocket listen(int port) {
		try {
			ServerSocket socket = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
			CompletableFuture<Void> ended = new CompletableFuture<>();
			this.acceptorEnded = ended;
			start(() -> {
				try {
					while (true) {
						Connection connection = new Connection(socket.accept());
						start(connection::serve);
					}
				}
				finally {
					ended.complete(null);
				}
			});
			return socket;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	public int port() {
		return this.port;
	}

	public String address() {
		return "127.0.0.1:" + port();
	}

	/**
	 * Returns the number of connections since the start, including the closed ones.
	 * @return the number of connections
	 */
	public int acceptedConnections() {
		return this.accepted.get();
	}

	/**
	 * Returns how often the server has begun to reply after receiving data.
	 * @return the number of round trips on all connections
	 */
	public int roundTrips() {
		return this.roundTrips.get();
	}

	public boolean hasOpenConnections() {
		return !this.connections.isEmpty();
	}

	public int openConnections() {
		return this.connections.size();
	}

	/**
	 * Forwards new connections to another server. Open connections are not affected.
	 * @param targetPort the port of the server
	 */
	public void redirectTo(int targetPort) {
		this.targetPort = targetPort;
	}

	/**
	 * Holds requests and replies on all connections, including new ones.
	 */
	public void holdTraffic() {
		this.holdingRequests = true;
		holdReplies();
	}

	/**
	 * Holds replies on all connections, including new ones.
	 */
	public void holdReplies() {
		this.lastHeldConnection = Integer.MAX_VALUE;
	}

	/**
	 * Holds replies on the connections that are open now.
	 */
	public void holdRepliesOnOpenConnections() {
		this.lastHeldConnection = this.accepted.get();
	}

	/**
	 * Delivers the held data, and stops holding.
	 */
	public void resume() {
		this.mutex.lock();
		try {
			this.holdingRequests = false;
			this.holdTrigger = null;
			this.lastHeldConnection = 0;
			this.resumed.signalAll();
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Discards all replies. Requests still reach the server.
	 */
	public void discardReplies() {
		this.discardingReplies = true;
	}

	/**
	 * Discards the reply to the next request that contains the text, and all later ones.
	 * @param text a part of the request
	 */
	public void discardRepliesFrom(String text) {
		this.discardTrigger = text;
	}

	/**
	 * Closes the connection of the next request that contains the text, instead of
	 * forwarding the request.
	 * @param text a part of the request
	 * @return the request, which the test can deliver later
	 */
	public CompletableFuture<byte[]> intercept(String text) {
		return this.interceptions.computeIfAbsent(text, (any) -> new CompletableFuture<>());
	}

	/**
	 * Closes one connection when its first request arrives.
	 * @param number the number of the connection since the start of the proxy, from 1
	 */
	public void dropConnection(int number) {
		dropConnection(number, 0);
	}

	/**
	 * Forwards some requests of one connection, and closes it when the next one arrives.
	 * Requests that arrive together count as one.
	 * @param number the number of the connection since the start of the proxy, from 1
	 * @param forwardedRequests the number of requests that reach the server
	 */
	public void dropConnection(int number, int forwardedRequests) {
		this.dropped = false;
		this.requestsBeforeDrop = forwardedRequests;
		this.connectionToDrop = number;
	}

	/**
	 * Returns whether the last call of {@code dropConnection} has taken effect.
	 * @return whether the connection was closed
	 */
	public boolean hasDroppedConnection() {
		return this.dropped;
	}

	/**
	 * Accepts each new connection immediately, but connects it to the server only after a
	 * delay. The client observes a slow handshake.
	 * @param delay the delay, or zero for none
	 */
	public void delaySetup(Duration delay) {
		this.setupDelay = delay;
	}

	/**
	 * Delays requests, without changing their order within a connection.
	 * @param delay supplies the delay of each request
	 */
	public void delayRequests(Supplier<Duration> delay) {
		this.requestDelay = delay;
	}

	/**
	 * Holds replies on each connection that sends the text. New connections can still
	 * complete their handshake.
	 * @param text a part of the request
	 */
	public void holdRepliesTo(String text) {
		this.holdTrigger = text;
	}

	/**
	 * Closes all connections, and rejects new ones.
	 */
	public void disconnect() {
		this.disconnected = true;
		this.connections.forEach(Connection::close);
	}

	/**
	 * Closes all connections and the port, so that the operating system refuses new
	 * connections until {@link #restore()}. The port should come from {@link FreePorts}.
	 */
	public void refuseConnections() {
		this.refusing = true;
		closePort();
		disconnect();
	}

	/**
	 * Accepts connections and forwards replies again. If replies were discarded, the open
	 * connections are closed, because their streams are incomplete.
	 */
	public void restore() {
		if (this.discardingReplies) {
			disconnect();
		}
		this.discardTrigger = null;
		this.discardingReplies = false;
		this.disconnected = false;
		if (this.refusing) {
			this.refusing = false;
			this.listener = listen(this.port);
		}
	}

	@Override
	public void close() {
		closePort();
		disconnect();
		resume();
	}

	/** The port stays bound until the blocked call of {@code accept} has returned. */
	private void closePort() {
		close(this.listener);
		this.acceptorEnded.orTimeout(TestTimes.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
	}

	private static void close(Closeable socket) {
		try {
			socket.close();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static void start(Task task) {
		Thread thread = new Thread(() -> {
			try {
				task.run();
			}
			catch (IOException ex) {
				// A socket was closed, or the server is down.
			}
		}, "tcp-proxy");
		thread.setDaemon(true);
		thread.start();
	}

	private final class Connection {

		private final int number = TcpProxy.this.accepted.incrementAndGet();

		private volatile boolean triggeredHold;

		private final Socket client;

		private final Socket server = new Socket();

		private volatile boolean awaitingReply;

		Connection(Socket client) {
			this.client = client;
		}

		void serve() throws IOException {
			// Registered before the check, so that disconnect() cannot miss it.
			TcpProxy.this.connections.add(this);
			try {
				if (!TcpProxy.this.disconnected) {
					Thread.sleep(TcpProxy.this.setupDelay.toMillis());
					this.server
						.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), TcpProxy.this.targetPort));
					this.client.setTcpNoDelay(true);
					this.server.setTcpNoDelay(true);
					start(this::forwardReplies);
					forwardRequests();
				}
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			finally {
				close();
			}
		}

		private void forwardRequests() throws IOException {
			InputStream input = this.client.getInputStream();
			byte[] buffer = new byte[8192];
			int forwarded = 0;
			for (int count = input.read(buffer); count >= 0; count = input.read(buffer)) {
				if (this.number == TcpProxy.this.connectionToDrop && forwarded == TcpProxy.this.requestsBeforeDrop) {
					TcpProxy.this.dropped = true;
					return;
				}
				for (Map.Entry<String, CompletableFuture<byte[]>> wanted : TcpProxy.this.interceptions.entrySet()) {
					if (new String(buffer, 0, count, StandardCharsets.ISO_8859_1).contains(wanted.getKey())
							&& wanted.getValue().complete(Arrays.copyOf(buffer, count))) {
						TcpProxy.this.interceptions.remove(wanted.getKey());
						return;
					}
				}
				forwarded++;
				delayRequest(buffer, count);
				String trigger = TcpProxy.this.discardTrigger;
				// Before the request is forwarded, so that its reply cannot pass.
				if (trigger != null && new String(buffer, 0, count, StandardCharsets.ISO_8859_1).contains(trigger)) {
					discardReplies();
				}
				waitWhile(() -> TcpProxy.this.holdingRequests);
				this.awaitingReply = true;
				this.server.getOutputStream().write(buffer, 0, count);
			}
		}

		private void forwardReplies() throws IOException {
			try {
				InputStream input = this.server.getInputStream();
				byte[] buffer = new byte[8192];
				for (int count = input.read(buffer); count >= 0; count = input.read(buffer)) {
					if (this.awaitingReply) {
						this.awaitingReply = false;
						TcpProxy.this.roundTrips.incrementAndGet();
					}
					waitWhile(() -> this.number <= TcpProxy.this.lastHeldConnection);
					waitWhile(() -> this.triggeredHold && TcpProxy.this.holdTrigger != null);
					if (!TcpProxy.this.discardingReplies) {
						this.client.getOutputStream().write(buffer, 0, count);
					}
				}
			}
			finally {
				close();
			}
		}

		private void delayRequest(byte[] request, int length) {
			String trigger = TcpProxy.this.holdTrigger;
			if (trigger != null && new String(request, 0, length, StandardCharsets.ISO_8859_1).contains(trigger)) {
				this.triggeredHold = true;
			}
			long due = System.nanoTime() + TcpProxy.this.requestDelay.get().toNanos();
			while (due - System.nanoTime() > 0) {
				LockSupport.parkNanos(due - System.nanoTime());
			}
		}

		private void waitWhile(BooleanSupplier held) {
			TcpProxy.this.mutex.lock();
			try {
				while (held.getAsBoolean()) {
					TcpProxy.this.resumed.awaitUninterruptibly();
				}
			}
			finally {
				TcpProxy.this.mutex.unlock();
			}
		}

		void close() {
			TcpProxy.close(this.client);
			TcpProxy.close(this.server);
			TcpProxy.this.connections.remove(this);
		}

	}

	private interface Task {

		void run() throws IOException;

	}

}
