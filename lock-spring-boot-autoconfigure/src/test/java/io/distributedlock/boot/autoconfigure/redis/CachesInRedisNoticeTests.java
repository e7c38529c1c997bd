package io.distributedlock.boot.autoconfigure.redis;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCacheManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application with caches that gets a starter for locks.
 */
@ExtendWith(OutputCaptureExtension.class)
class CachesInRedisNoticeTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, CacheAutoConfiguration.class,
				RedisLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class));

	@Test
	void cachesThatAreInRedisByChanceAreTold(CapturedOutput output) {
		this.runner.withUserConfiguration(Caching.class).run((context) -> {
			assertThat(context.getBean(CacheManager.class)).isInstanceOf(RedisCacheManager.class);
			assertThat(output).contains("The caches of this application are stored in Redis", "spring.cache.type=");
		});
	}

	@Test
	void whoHasChosenIsLeftAlone(CapturedOutput output) {
		this.runner.withUserConfiguration(Caching.class)
			.withPropertyValues("spring.cache.type=simple")
			.run((context) -> {
				assertThat(context.getBean(CacheManager.class)).isInstanceOf(ConcurrentMapCacheManager.class);
				assertThat(output).doesNotContain("The caches of this application");
			});
	}

	@Test
	void applicationWithoutCachesIsLeftAlone(CapturedOutput output) {
		this.runner.run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(output).doesNotContain("The caches of this application");
		});
	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching
	static class Caching {

	}

}
