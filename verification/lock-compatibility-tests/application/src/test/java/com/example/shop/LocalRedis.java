package com.example.shop;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;

import redis.embedded.RedisServer;

/**
 * A Redis server without persistence on a free port of 127.0.0.1. The application builds
 * from published artifacts only, so it cannot use the launchers of lock-test-support.
 *
 * @param server the running server
 * @param port its port
 */
record LocalRedis(RedisServer server, int port) implements AutoCloseable {

	static LocalRedis start() throws IOException {
		int port;
		try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
			port = socket.getLocalPort();
		}
		RedisServer server = RedisServer.builder().bind("127.0.0.1").port(port).setting("save \"\"").build();
		server.start();
		return new LocalRedis(server, port);
	}

	@Override
	public void close() {
		this.server.stop();
	}

}
