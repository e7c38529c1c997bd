package io.distributedlock.sample.proof;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

import javax.net.SocketFactory;

/**
 * Simulates a database on another machine by delaying each request of the PostgreSQL
 * driver. Unlike a proxy, it needs no additional threads or connections, which would
 * compete with the measured application for the processor.
 */
public final class DelayingSocketFactory extends SocketFactory {

	/** Static, because the driver instantiates a factory for each connection. */
	private static volatile Duration delay = Duration.ZERO;

	/** Called by the driver. */
	public DelayingSocketFactory() {
	}

	static void setDelay(Duration delay) {
		DelayingSocketFactory.delay = delay;
	}

	@Override
	public Socket createSocket() {
		return new Socket() {

			@Override
			public OutputStream getOutputStream() throws IOException {
				return new DelayingStream(super.getOutputStream());
			}

		};
	}

	@Override
	public Socket createSocket(String host, int port) {
		throw unsupported();
	}

	@Override
	public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
		throw unsupported();
	}

	@Override
	public Socket createSocket(InetAddress host, int port) {
		throw unsupported();
	}

	@Override
	public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
		throw unsupported();
	}

	private static UnsupportedOperationException unsupported() {
		return new UnsupportedOperationException("Call createSocket() without arguments, then connect the socket.");
	}

	/** The driver buffers a request, and writes up to 8 KB of it with one call. */
	private static final class DelayingStream extends FilterOutputStream {

		DelayingStream(OutputStream out) {
			super(out);
		}

		@Override
		public void write(byte[] bytes, int offset, int length) throws IOException {
			long end = System.nanoTime() + delay.toNanos();
			while (end - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
				LockSupport.parkNanos(end - System.nanoTime());
			}
			this.out.write(bytes, offset, length);
		}

	}

}
