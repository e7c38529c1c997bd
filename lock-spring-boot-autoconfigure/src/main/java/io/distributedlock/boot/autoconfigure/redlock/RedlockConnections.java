package io.distributedlock.boot.autoconfigure.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.boot.autoconfigure.server.RedisAddress;
import io.distributedlock.boot.autoconfigure.server.RedisClients;
import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.client.LettuceClient;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;

/**
 * Owns the connection factories of the nodes. They are not beans, because they would
 * replace the factory that Spring Boot creates for the application.
 */
final class RedlockConnections implements DisposableBean {

	private final List<RedisConnectionFactory> factories = new ArrayList<>();

	RedlockConnections(RedlockConnectionDetails details, Duration timeout, @Nullable ClassLoader classLoader) {
		RedlockNode.check(details.getNodes());
		SslBundle bundle = details.getSslBundle();
		for (String text : details.getNodes()) {
			RedisAddress node = RedlockNode.parse(text)
				.withDefaults(details.getUsername(), details.getPassword(), bundle != null);
			RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(node.host(), node.port());
			server.setDatabase(node.database());
			server.setUsername(node.username());
			server.setPassword(node.password());
			this.factories.add(RedisClients.useLettuce("Redlock", classLoader)
					? LettuceClient.createFactory(server, node.tls(), timeout,
							RedisClients.LettuceOptions.create(timeout, bundle))
					: JedisClient.createFactory(server, node.tls(), timeout, RedisClients.connectTimeout(timeout),
							RedisClients.sslParameters(bundle), RedisClients.socketFactory(bundle)));
		}
	}

	List<RedisConnectionFactory> factories() {
		return List.copyOf(this.factories);
	}

	@Override
	public void destroy() throws Exception {
		for (RedisConnectionFactory factory : this.factories) {
			if (factory instanceof DisposableBean disposable) {
				disposable.destroy();
			}
		}
	}

}
