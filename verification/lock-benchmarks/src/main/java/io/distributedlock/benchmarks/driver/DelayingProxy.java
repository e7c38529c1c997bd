package io.distributedlock.benchmarks.driver;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A TCP proxy on the loopback interface that delays everything that the server sends.
 * Clients cannot distinguish that from half the delay in each direction, which would need
 * twice as many timers. The proxy never stops reading, so the delay does not limit the
 * throughput.
 * <p>
 * One thread reads all connections and forwards the requests. A second thread forwards
 * the replies, because a selector cannot wait for less than a millisecond. Each direction
 * of a connection has one producer and only FIFO queues, so nothing is reordered.
 */
final class DelayingProxy implements AutoCloseable {

	/** Marks the end of a stream. */
	private static final ByteBuffer END = ByteBuffer.allocate(0);

	private final Selector selector = Selector.open();

	private final ServerSocketChannel listener = ServerSocketChannel.open();

	private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();

	private final ByteBuffer input = ByteBuffer.allocateDirect(64 * 1024);

	private final int serverPort;

	private final Delay delay;

	private final List<Thread> threads;

	DelayingProxy(int serverPort, Delay delay) throws IOException {
		this.serverPort = serverPort;
		this.delay = delay;
		this.listener.bind(address(0), 1024).configureBlocking(false).register(this.selector, SelectionKey.OP_ACCEPT);
		this.threads = List.of(new Thread(this::select, "proxy-reader"),
				new Thread(this::forwardReplies, "proxy-timer"));
		for (Thread thread : this.threads) {
			thread.setDaemon(true);
			thread.start();
		}
	}

	static InetSocketAddress address(int port) {
		return new InetSocketAddress("127.0.0.1", port);
	}

	int port() {
		return this.listener.socket().getLocalPort();
	}

	long cpuNanos() {
		return this.threads.stream().mapToLong(DelayingProxy::cpuNanos).sum();
	}

	@SuppressWarnings("deprecation")
	private static long cpuNanos(Thread thread) {
		return ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId());
	}

	private void select() {
		try {
			while (!Thread.currentThread().isInterrupted()) {
				this.selector.select(this::handle);
			}
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		finally {
			this.selector.keys().forEach((key) -> close(key.channel()));
			close(this.selector);
		}
	}

	private void handle(SelectionKey key) {
		if (!(key.attachment() instanceof Route route)) {
			accept();
			return;
		}
		try {
			if (key.isWritable()) {
				route.from().flush();
			}
			if (key.isReadable()) {
				int length = route.from().channel.read(this.input.clear());
				forward(route, (length < 0) ? END : ByteBuffer.allocate(length).put(this.input.flip()).flip());
			}
		}
		catch (IOException | CancelledKeyException ex) {
			forward(route, END);
		}
	}

	private void accept() {
		SocketChannel accepted = null;
		try {
			accepted = this.listener.accept();
			if (accepted != null) {
				Side client = new Side(accepted, this.selector);
				Side server = new Side(SocketChannel.open(address(this.serverPort)), this.selector);
				client.key.attach(new Route(client, server, false));
				server.key.attach(new Route(server, client, true));
			}
		}
		catch (IOException ex) {
			if (accepted == null) {
				throw new UncheckedIOException(ex);
			}
			// The server is down, which the client sees as a closed connection.
			close(accepted);
		}
	}

	private void forward(Route route, ByteBuffer data) {
		if (data == END) {
			// No client of the benchmarks uses a half-closed connection.
			close(route.from().channel);
		}
		if (route.delayed()) {
			this.replies.add(new Reply(System.nanoTime(), route.to(), data));
		}
		else {
			route.to().send(data);
		}
	}

	private void forwardReplies() {
		try {
			while (true) {
				Reply reply = this.replies.take();
				this.delay.await(reply.received());
				reply.to().send(reply.data());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public void close() {
		this.threads.forEach(Thread::interrupt);
	}

	private static void close(Closeable resource) {
		try {
			resource.close();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Blocks until a reply that was received at a {@link System#nanoTime()} is due.
	 */
	interface Delay {

		void await(long received) throws InterruptedException;

	}

	private record Route(Side from, Side to, boolean delayed) {

	}

	private record Reply(long received, Side to, ByteBuffer data) {

	}

	/**
	 * A socket and the data that it has not accepted yet. Writes never block, so a slow
	 * receiver does not delay other connections.
	 */
	private static final class Side {

		private final Queue<ByteBuffer> unsent = new ArrayDeque<>();

		private final SocketChannel channel;

		private final SelectionKey key;

		Side(SocketChannel channel, Selector selector) throws IOException {
			this.channel = channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
			this.key = channel.configureBlocking(false).register(selector, SelectionKey.OP_READ);
		}

		synchronized void send(ByteBuffer data) {
			this.unsent.add(data);
			flush();
		}

		synchronized void flush() {
			try {
				for (ByteBuffer data = this.unsent.peek(); data != null; data = this.unsent.peek()) {
					if (data == END) {
						this.channel.close();
						this.key.selector().wakeup();
						return;
					}
					this.channel.write(data);
					if (data.hasRemaining()) {
						this.key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE).selector().wakeup();
						return;
					}
					this.unsent.remove();
				}
				this.key.interestOps(SelectionKey.OP_READ);
			}
			catch (IOException | CancelledKeyException ex) {
				// The reading thread also sees the failure, and closes both sockets.
				this.unsent.clear();
			}
		}

	}

}
