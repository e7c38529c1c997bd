package io.distributedlock.store.redis.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Objects;

import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLSocketFactory;

import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.HostAndPortMapper;

/**
 * Connects Jedis to the {@linkplain LastAddresses last address} of a name that does not
 * resolve.
 * <p>
 * Jedis would verify a certificate against that address, so the name is restored for TLS.
 * Jedis maps a server and creates its socket in one call, so both run on one thread. With
 * {@code SslOptions}, Jedis ignores the socket factory and verifies the address.
 */
final class JedisResolver implements HostAndPortMapper {

	/** The name that the latest mapping of this thread has replaced. */
	private static final ThreadLocal<String> REPLACED_NAME = new ThreadLocal<>();

	private final @Nullable HostAndPortMapper application;

	private final LastAddresses lastAddresses;

	private JedisResolver(@Nullable HostAndPortMapper application, LastAddresses lastAddresses) {
		this.application = application;
		this.lastAddresses = lastAddresses;
	}

	@SuppressWarnings("deprecation")
	static void install(DefaultJedisClientConfig.Builder builder, LastAddresses lastAddresses) {
		DefaultJedisClientConfig settings = builder.build();
		builder.hostAndPortMapper(new JedisResolver(settings.getHostAndPortMapper(), lastAddresses));
		if (settings.isSsl()) {
			builder.sslSocketFactory(new NamedSockets(settings.getSslSocketFactory()));
			HostnameVerifier verifier = settings.getHostnameVerifier();
			if (verifier != null) {
				builder.hostnameVerifier((host, session) -> verifier.verify(nameOf(host), session));
			}
		}
	}

	@Override
	public HostAndPort getHostAndPort(HostAndPort configured) {
		REPLACED_NAME.remove();
		HostAndPort mapped = (this.application != null) ? this.application.getHostAndPort(configured) : null;
		HostAndPort server = (mapped != null) ? mapped : configured;
		try {
			this.lastAddresses.resolved(server.getHost(), InetAddress.getByName(server.getHost()));
			return server;
		}
		catch (UnknownHostException ex) {
			InetAddress last = this.lastAddresses.of(server.getHost());
			if (last == null) {
				return server;
			}
			REPLACED_NAME.set(server.getHost());
			return new HostAndPort(last.getHostAddress(), server.getPort());
		}
	}

	private static String nameOf(String host) {
		return Objects.requireNonNullElse(REPLACED_NAME.get(), host);
	}

	/**
	 * Jedis only layers TLS over a connected socket. The other methods just delegate.
	 */
	private static final class NamedSockets extends SSLSocketFactory {

		private final @Nullable SSLSocketFactory application;

		NamedSockets(@Nullable SSLSocketFactory application) {
			this.application = application;
		}

		private SSLSocketFactory delegate() {
			return (this.application != null) ? this.application : (SSLSocketFactory) SSLSocketFactory.getDefault();
		}

		@Override
		public Socket createSocket(Socket socket, String host, int port, boolean autoClose) throws IOException {
			return delegate().createSocket(socket, nameOf(host), port, autoClose);
		}

		@Override
		public Socket createSocket(String host, int port) throws IOException {
			return delegate().createSocket(host, port);
		}

		@Override
		public Socket createSocket(String host, int port, InetAddress localHost, int localPort) throws IOException {
			return delegate().createSocket(host, port, localHost, localPort);
		}

		@Override
		public Socket createSocket(InetAddress host, int port) throws IOException {
			return delegate().createSocket(host, port);
		}

		@Override
		public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort)
				throws IOException {
			return delegate().createSocket(host, port, localHost, localPort);
		}

		@Override
		public String[] getDefaultCipherSuites() {
			return delegate().getDefaultCipherSuites();
		}

		@Override
		public String[] getSupportedCipherSuites() {
			return delegate().getSupportedCipherSuites();
		}

	}

}
