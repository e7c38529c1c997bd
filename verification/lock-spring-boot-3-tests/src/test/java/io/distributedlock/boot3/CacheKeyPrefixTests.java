package io.distributedlock.boot3;

import java.util.Objects;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration;
import org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The check for caches without key prefixes, with the oldest Spring Data Redis.
 */
@Tag("gate")
class CacheKeyPrefixTests {

	@Test
	void cachesWithoutPrefixesRequireAnotherDatabase() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ApplicationContextRunner application = new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(RedisAutoConfiguration.class, CacheAutoConfiguration.class,
						RedisLockStoreAutoConfiguration.class, CacheLockAutoConfiguration.class,
						DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
				.withUserConfiguration(Caching.class)
				.withPropertyValues("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + redis.port(),
						"spring.cache.redis.use-key-prefix=false", "distributed-lock.cache.enabled=true",
						"distributed-lock.command-timeout=5s");
			application
				.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("would delete all locks"));
			assertLockSurvives(application.withPropertyValues("spring.cache.redis.use-key-prefix=true"));
			assertLockSurvives(application
				.withPropertyValues("distributed-lock.redis.url=redis://127.0.0.1:" + redis.port() + "/1"));
		}
	}

	private static void assertLockSurvives(ApplicationContextRunner application) {
		application.run((context) -> {
			Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 42));
			Objects.requireNonNull(context.getBean(CacheManager.class).getCache("products")).clear();
			assertThat(lease.release()).isTrue();
		});
	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching
	static class Caching {

	}

}
