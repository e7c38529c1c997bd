package io.distributedlock.boot.autoconfigure.redis;

import java.time.Duration;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.server.RedisAddress;
import io.distributedlock.boot.autoconfigure.server.RedisClients;
import io.distributedlock.boot.autoconfigure.server.StoreClients;
import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.client.LettuceClient;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;

/**
 * Owns the connection factory for {@code distributed-lock.redis.url}. The factory is not
 * a bean, because it would replace the one that Spring Boot creates for the application.
 * <p>
 * {@code spring.data.redis.*} and service connections do not apply to this server. An
 * error after startup can still name such a property, and then refers to the
 * corresponding setting of this server.
 */
final class DedicatedRedis implements DisposableBean {

	static final String URL = "distributed-lock.redis.url";

	private final DistributedLockProperties.Redis properties;

	private final Duration timeout;

	private volatile @Nullable RedisConnectionFactory factory;

	DedicatedRedis(DistributedLockProperties properties) {
		this.properties = properties.redis();
		this.timeout = properties.commandTimeout();
	}

	boolean isConfigured() {
		return this.properties.url() != null || hasCredentialProperties() || this.properties.ssl().bundle() != null;
	}

	boolean hasCredentialsInUrl() {
		String url = this.properties.url();
		return url != null && url.contains("@");
	}

	private boolean hasCredentialProperties() {
		return this.properties.username() != null || this.properties.password() != null;
	}

	// Called only while Spring creates the singleton store, and therefore by one thread.
	RedisConnectionFactory connectionFactory(@Nullable SslBundles bundles, @Nullable ClassLoader classLoader) {
		RedisConnectionFactory factory = this.factory;
		if (factory == null) {
			RedisAddress address = address();
			SslBundle bundle = StoreClients.sslBundle("distributed-lock.redis.ssl.bundle",
					this.properties.ssl().bundle(), bundles);
			RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(address.host(), address.port());
			server.setDatabase(address.database());
			server.setUsername(address.username());
			server.setPassword(address.password());
			factory = RedisClients.useLettuce("Redis", classLoader)
					? LettuceClient.createFactory(server, address.tls(), this.timeout,
							RedisClients.LettuceOptions.create(this.timeout, bundle))
					: JedisClient.createFactory(server, address.tls(), this.timeout,
							RedisClients.connectTimeout(this.timeout), RedisClients.sslParameters(bundle),
							RedisClients.socketFactory(bundle));
			this.factory = factory;
		}
		return factory;
	}

	// The messages omit the URL, which can contain a password.
	private RedisAddress address() {
		String url = this.properties.url();
		if (url == null) {
			throw new LockStoreSetupException(
					"distributed-lock.redis.username, .password or .ssl.bundle is set, but " + URL + " is not.",
					"Set the URL of the Redis server for locks. To use the Redis of the application"
							+ " (spring.data.redis.*), remove these properties.");
		}
		RedisAddress address = RedisAddress.parse(url);
		if (address == null || url.contains("?") || url.contains("#")) {
			throw new LockStoreSetupException(URL + " is invalid.",
					"Use redis://host:port/database (rediss:// for TLS) without query parameters, and percent-encode"
							+ " special characters in credentials. For Sentinel or Cluster, declare a"
							+ " @LockRedisConnectionFactory bean instead.");
		}
		if (hasCredentialsInUrl() && hasCredentialProperties()) {
			throw new LockStoreSetupException(
					URL + " contains credentials, and distributed-lock.redis.username or .password is also set.",
					"Specify the credentials in only one of these places.");
		}
		RedisAddress complete = address.withDefaults(this.properties.username(), this.properties.password(),
				this.properties.ssl().bundle() != null);
		if (complete.password() == null && (address.username() != null || complete.username() != null)) {
			throw new LockStoreSetupException("The Redis server for locks has a user name but no password.",
					"Specify the password in " + (hasCredentialsInUrl() ? URL : "distributed-lock.redis.password")
							+ ", or remove the user name.");
		}
		return complete;
	}

	@Override
	public void destroy() throws Exception {
		if (this.factory instanceof DisposableBean disposable) {
			disposable.destroy();
		}
	}

}
