package io.distributedlock.store.redis.redlock;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.distributedlock.store.redis.server.RedisServerProcess;
import org.slf4j.LoggerFactory;

/**
 * A network link with latency. Unlike in {@code TcpProxy}, each packet is delayed from
 * its own arrival, so the delays of concurrent commands do not add up.
 */
final class DistantLink implements AutoCloseable {

	private final InetAddress loopback = InetAddress.getLoopbackAddress();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();

	private final ServerSocket listener;

	private volatile Duration requestDelay = Duration.ZERO;

	private volatile Duration replyDelay = Duration.ZERO;

	DistantLink(RedisServerProcess server) {
		try {
			this.listener = new ServerSocket(0, 100, this.loopback);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		this.threads.submit(() -> accept(server.port()));
	}

	int port() {
		return this.listener.getLocalPort();
	}

	void delay(Duration request, Duration reply) {
		this.requestDelay = request;
		this.replyDelay = reply;
	}

	private boolean accept(int port) throws IOException {
		while (!this.listener.isClosed()) {
			Socket client = this.listener.accept();
			this.sockets.add(client);
			Socket server = new Socket(this.loopback, port);
			this.sockets.add(server);
			this.threads.submit(() -> forward(client, server, () -> this.requestDelay));
			this.threads.submit(() -> forward(server, client, () -> this.replyDelay));
		}
		return true;
	}

	private static boolean forward(Socket source, Socket target, Supplier<Duration> delay) throws IOException {
		ExecutorService inOrder = Executors.newSingleThreadExecutor();
		try (source; target) {
			target.setTcpNoDelay(true);
			byte[] buffer = new byte[65_536];
			int length = source.getInputStream().read(buffer);
			while (length > 0) {
				byte[] packet = Arrays.copyOf(buffer, length);
				long arrival = System.nanoTime() + delay.get().toNanos();
				inOrder.submit(() -> deliver(packet, arrival, target));
				length = source.getInputStream().read(buffer);
			}
			return true;
		}
		finally {
			inOrder.shutdownNow();
		}
	}

	private static boolean deliver(byte[] packet, long arrival, Socket target) throws Exception {
		TimeUnit.NANOSECONDS.sleep(arrival - System.nanoTime());
		target.getOutputStream().write(packet);
		return true;
	}

	@Override
	public void close() {
		close(this.listener);
		this.sockets.forEach(DistantLink::close);
		this.threads.shutdownNow();
	}

	private static void close(Closeable socket) {
		try {
			socket.close();
		}
		catch (IOException ex) {
			LoggerFactory.getLogger(DistantLink.class).debug("A socket could not be closed", ex);
		}
	}

}
