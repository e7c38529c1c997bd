package io.distributedlock.sample;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * A target on the loopback address that closes every connection without a response.
 */
public final class ClosingServer implements AutoCloseable {

	private final ServerSocket socket = new ServerSocket(0, 64, InetAddress.getByName("127.0.0.1"));

	public ClosingServer() throws IOException {
		Thread thread = new Thread(this::closeConnections, "closing-server");
		thread.setDaemon(true);
		thread.start();
	}

	public String address() {
		return "http://127.0.0.1:" + this.socket.getLocalPort();
	}

	private void closeConnections() {
		try {
			while (!this.socket.isClosed()) {
				this.socket.accept().close();
			}
		}
		catch (IOException ex) {
			// The test has closed the socket.
		}
	}

	@Override
	public void close() throws IOException {
		this.socket.close();
	}

}
