package io.distributedlock.boot.autoconfigure.redis;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.tracing.MicrometerTracing;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The application's Redis commands are traced, and those of locks are not.
 */
@Tag("all")
class OwnCommandsAreNotTracedTests {

	@Test
	void aLockMakesNoObservationOfRedis() {
		List<String> observed = new CopyOnWriteArrayList<>();
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler((context) -> observed.add(String.valueOf(context.getName())));
		ClientResources resources = ClientResources.builder().tracing(new MicrometerTracing(registry, "redis")).build();
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			LettuceConnectionFactory factory = new LettuceConnectionFactory(
					new RedisStandaloneConfiguration("127.0.0.1", redis.port()),
					LettuceClientConfiguration.builder().clientResources(resources).build());
			try (LockEngine locks = LockEngine.builder().store(RedisLockStore.builder(factory).build()).build()) {
				locks.acquire(LockRequest.of("stock", 42)).close();
				assertThat(observed).isEmpty();
				factory.start();
				factory.getConnection().ping();
				assertThat(observed).isNotEmpty();
			}
			finally {
				factory.destroy();
			}
		}
		finally {
			resources.shutdown();
		}
	}

}
