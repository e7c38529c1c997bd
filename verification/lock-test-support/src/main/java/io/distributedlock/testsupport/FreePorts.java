package io.distributedlock.testsupport;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves TCP ports of 127.0.0.1 for test servers until the JVM exits. A port therefore
 * stays free before its server starts, and while the server is stopped.
 * <p>
 * The ports are below the range that the operating system assigns by itself. A UDP socket
 * with the same number marks the reservation for all JVMs that use this class.
 */
public final class FreePorts {

	private static final int FIRST = 10_000;

	/** Also the offset of the bus port of Redis Cluster, which is outside the range. */
	private static final int COUNT = 10_000;

	private static final int ATTEMPTS = 100;

	private static final Queue<DatagramSocket> reservations = new ConcurrentLinkedQueue<>();

	private FreePorts() {
	}

	/**
	 * Reserves a port on which no server listens.
	 * @return the port
	 */
	public static int reserve() {
		InetAddress loopback = InetAddress.getLoopbackAddress();
		IOException failure = null;
		for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
			int port = FIRST + ThreadLocalRandom.current().nextInt(COUNT);
			try {
				// First, so that the probe cannot block the server of another
				// reservation.
				reservations.add(new DatagramSocket(port, loopback));
				new ServerSocket(port, 1, loopback).close();
				new ServerSocket(port + COUNT, 1, loopback).close();
				return port;
			}
			catch (IOException ex) {
				failure = ex;
			}
		}
		throw new IllegalStateException("No free port was found between " + FIRST + " and " + (FIRST + COUNT - 1),
				failure);
	}

}
