package io.distributedlock.boot.autoconfigure.resources;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;

import io.distributedlock.testsupport.TcpProxy;
import org.jspecify.annotations.Nullable;

/**
 * The running servers of a store. One of them is disturbed. The application reaches that
 * server through a proxy, which counts the connections and can refuse them.
 */
final class Servers implements AutoCloseable {

	private final Deque<Runnable> cleanUps = new ArrayDeque<>();

	private final List<String> properties = new ArrayList<>();

	private @Nullable Server server;

	private @Nullable TcpProxy proxy;

	/**
	 * Selects the server to disturb, and returns the port for the application.
	 */
	int disturb(int proxyPort, Server server) {
		this.server = server;
		this.proxy = new TcpProxy(proxyPort, server.port());
		closeLater(this.proxy::close);
		return proxyPort;
	}

	void configure(String... properties) {
		this.properties.addAll(List.of(properties));
	}

	void closeLater(Runnable cleanUp) {
		this.cleanUps.push(cleanUp);
	}

	List<String> properties() {
		return this.properties;
	}

	Server server() {
		return Objects.requireNonNull(this.server);
	}

	TcpProxy proxy() {
		return Objects.requireNonNull(this.proxy);
	}

	@Override
	public void close() {
		this.cleanUps.forEach(Runnable::run);
	}

	record Server(int port, Runnable freeze, Runnable thaw, Runnable kill, Runnable restart) {
	}

}
