package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import redis.clients.authentication.core.SimpleToken;
import redis.clients.authentication.core.TokenAuthConfig;
import redis.clients.jedis.authentication.AuthXManager;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * An application whose Jedis logs in with tokens that are renewed again and again, as
 * with Microsoft's Entra ID.
 */
@Tag("all")
class TokenLoginTests {

	private final AtomicInteger tokens = new AtomicInteger();

	private AuthXManager login() {
		return new AuthXManager(TokenAuthConfig.builder().identityProviderConfig(() -> () -> {
			this.tokens.incrementAndGet();
			long now = System.currentTimeMillis();
			return new SimpleToken("default", "secret", now + 3000, now, Map.of());
		})
			.expirationRefreshRatio(0.2F)
			.lowerRefreshBoundMillis(100)
			.tokenRequestExecTimeoutInMs(1000)
			.maxAttemptsToRetry(3)
			.delayInMsToRetry(100)
			.build());
	}

	private void awaitMoreTokens() {
		int before = this.tokens.get();
		await().until(() -> this.tokens.get() > before + 1);
	}

	@Test
	void theLoginOfTheApplicationGoesOnWhenLocksConnectAnewOrEnd() {
		try (RedisGroup redis = RedisGroup.start(1); TcpProxy proxy = new TcpProxy(redis.servers().get(0).port())) {
			RedisServerProcess old = redis.servers().get(0);
			RedisServerProcess next = redis.servers().get(1);
			AuthXManager login = login();
			JedisConnectionFactory application = new JedisConnectionFactory(
					new RedisStandaloneConfiguration("127.0.0.1", proxy.port()),
					JedisClientConfiguration.builder()
						.customizeClientConfig((settings) -> settings.authXManager(login))
						.usePooling()
						.build());
			application.afterPropertiesSet();
			application.start();
			try {
				try (StoreFixture jvm = StoreFixture.of(application)) {
					jvm.awaitSignals("login");
					LockKey key = LockKey.of("moved", 1);
					assertThat(jvm.acquire(key, AttemptId.random())).isInstanceOf(AcquireReply.Granted.class);
					next.command("REPLICAOF", "NO", "ONE");
					old.command("REPLICAOF", "127.0.0.1", String.valueOf(next.port()));
					RedisGroup.awaitFollowers(next, 1);
					proxy.redirectTo(next.port());
					LockKey other = LockKey.of("moved", 2);
					AttemptId retried = AttemptId.random();
					await().atMost(Duration.ofSeconds(10))
						.ignoreExceptions()
						.until(() -> jvm.acquireAgain(other, retried) instanceof AcquireReply.Granted);
					awaitMoreTokens();
				}
				awaitMoreTokens();
				try (RedisConnection connection = application.getConnection()) {
					assertThat(connection.ping()).isEqualTo("PONG");
				}
			}
			finally {
				application.destroy();
			}
		}
	}

}
