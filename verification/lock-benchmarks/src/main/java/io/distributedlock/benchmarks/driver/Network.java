package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

import org.jspecify.annotations.Nullable;

/**
 * The path from the contenders to a server: a {@link DelayingProxy}, or the loopback
 * interface alone if the round trip is zero.
 */
public final class Network implements AutoCloseable {

	/** The approximate time that the timer's slack and the proxy's sockets add. */
	private static final Duration OVERHEAD = Duration.ofNanos(80_000);

	private static final Duration MEASUREMENT = Duration.ofMillis(400);

	private final @Nullable DelayingProxy proxy;

	private final int serverPort;

	Network(int serverPort, Duration roundTrip) throws IOException {
		long delay = roundTrip.minus(OVERHEAD).toNanos();
		this.serverPort = serverPort;
		this.proxy = roundTrip.isZero() ? null
				: new DelayingProxy(serverPort, (received) -> sleepUntil(received + delay));
	}

	private static void sleepUntil(long time) throws InterruptedException {
		for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
			LockSupport.parkNanos(left);
			if (Thread.interrupted()) {
				throw new InterruptedException();
			}
		}
	}

	/**
	 * Returns the median round trip of one byte on an idle network, in microseconds.
	 */
	public static double measureMicros(Duration roundTrip) throws IOException {
		try (ServerSocket listener = new ServerSocket(0, 1, DelayingProxy.address(0).getAddress());
				Network network = new Network(listener.getLocalPort(), roundTrip);
				Socket client = new Socket(listener.getInetAddress(), network.port());
				Socket server = listener.accept()) {
			List<Long> times = new ArrayList<>();
			long end = System.nanoTime() + MEASUREMENT.toNanos();
			do {
				long began = System.nanoTime();
				client.getOutputStream().write(1);
				server.getOutputStream().write(server.getInputStream().read());
				client.getInputStream().skipNBytes(1);
				times.add(System.nanoTime() - began);
			}
			while (System.nanoTime() - end < 0);
			times.sort(Comparator.naturalOrder());
			return times.get(times.size() / 2) / 1e3;
		}
	}

	int port() {
		return (this.proxy != null) ? this.proxy.port() : this.serverPort;
	}

	long cpuNanos() {
		return (this.proxy != null) ? this.proxy.cpuNanos() : 0;
	}

	@Override
	public void close() {
		if (this.proxy != null) {
			this.proxy.close();
		}
	}

}
