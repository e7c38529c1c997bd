package io.distributedlock.boot.autoconfigure.server;

import java.time.Duration;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocketFactory;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SslOptions;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.util.ClassUtils;

/**
 * Selects and configures the client for Redis servers that are used only for locks.
 * <p>
 * With TLS, both clients verify the host name in the certificate. The connect timeout is
 * 10 seconds, or the command timeout if that is longer.
 */
public final class RedisClients {

	/** The default of Lettuce. The first TLS handshake of a JVM can take seconds. */
	private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

	private RedisClients() {
	}

	/**
	 * Selects the client.
	 * @param store the display name of the store
	 * @param classLoader the class loader to search
	 * @return true for Lettuce, or false if only Jedis is available
	 * @throws LockStoreSetupException if neither client is available
	 */
	public static boolean useLettuce(String store, @Nullable ClassLoader classLoader) {
		boolean lettuce = ClassUtils.isPresent("io.lettuce.core.RedisClient", classLoader);
		if (!lettuce && !ClassUtils.isPresent("redis.clients.jedis.Jedis", classLoader)) {
			throw new LockStoreSetupException(
					"The " + store
							+ " store connects to its servers with Lettuce or Jedis, but neither is on the classpath.",
					"Add the dependency io.lettuce:lettuce-core. Redisson's starter excludes it, but works alongside it.");
		}
		return lettuce;
	}

	public static Duration connectTimeout(Duration commandTimeout) {
		return (commandTimeout.compareTo(CONNECT_TIMEOUT) > 0) ? commandTimeout : CONNECT_TIMEOUT;
	}

	public static SSLParameters sslParameters(@Nullable SslBundle bundle) {
		return (bundle != null)
				? new SSLParameters(bundle.getOptions().getCiphers(), bundle.getOptions().getEnabledProtocols())
				: new SSLParameters();
	}

	public static @Nullable SSLSocketFactory socketFactory(@Nullable SslBundle bundle) {
		return (bundle != null) ? bundle.createSslContext().getSocketFactory() : null;
	}

	/**
	 * A separate class, so that it is loaded only if Lettuce is used.
	 */
	public static final class LettuceOptions {

		private LettuceOptions() {
		}

		public static ClientOptions create(Duration commandTimeout, @Nullable SslBundle bundle) {
			ClientOptions.Builder options = ClientOptions.builder()
				.socketOptions(SocketOptions.builder().connectTimeout(connectTimeout(commandTimeout)).build());
			if (bundle != null) {
				options.sslOptions(sslOptions(bundle));
			}
			return options.build();
		}

		private static SslOptions sslOptions(SslBundle bundle) {
			SslOptions.Builder builder = SslOptions.builder()
				.keyManager(bundle.getManagers().getKeyManagerFactory())
				.trustManager(bundle.getManagers().getTrustManagerFactory());
			String[] ciphers = bundle.getOptions().getCiphers();
			if (ciphers != null) {
				builder.cipherSuites(ciphers);
			}
			String[] protocols = bundle.getOptions().getEnabledProtocols();
			if (protocols != null) {
				builder.protocols(protocols);
			}
			return builder.build();
		}

	}

}
