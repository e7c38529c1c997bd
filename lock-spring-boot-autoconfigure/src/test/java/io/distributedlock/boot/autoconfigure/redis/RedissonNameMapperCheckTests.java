package io.distributedlock.boot.autoconfigure.redis;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.NameMapper;
import org.redisson.spring.data.connection.RedissonConnectionFactory;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link RedissonNameMapperCheck}.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("all")
class RedissonNameMapperCheckTests {

	private static final String WARNING = "The NameMapper of the Redisson client 'redisson' does not apply";

	private static RedisServerProcess redis;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@Test
	void customMapperCausesAWarning(CapturedOutput output) {
		run(new Config().setNameMapper(new EnvironmentPrefix()));
		assertThat(output).containsOnlyOnce(WARNING);
	}

	@Test
	void defaultMapperOrExplicitPrefixCausesNoWarning(CapturedOutput output) {
		run(new Config());
		run(new Config().setNameMapper(new EnvironmentPrefix()), "distributed-lock.redis.prefix=lock:");
		assertThat(output).doesNotContain(WARNING);
		assertThat(output.getAll().lines())
			.noneMatch((line) -> line.contains("WARN") && line.contains("share its connections"));
	}

	private void run(Config config, String... properties) {
		config.useSingleServer().setAddress("redis://127.0.0.1:" + redis.port());
		RedissonClient client = Redisson.create(config);
		try {
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(RedisLockStoreAutoConfiguration.class,
						DistributedLockAutoConfiguration.class))
				.withPropertyValues(properties)
				.withBean("redisson", RedissonClient.class, () -> client)
				.withBean(RedissonConnectionFactory.class, () -> new RedissonConnectionFactory(client))
				.run((context) -> assertThat(context.getBean(RedisLockStore.class)).isNotNull());
		}
		finally {
			client.shutdown();
		}
	}

	static class EnvironmentPrefix implements NameMapper {

		@Override
		public String map(String name) {
			return "prod:" + name;
		}

		@Override
		public String unmap(String name) {
			return name.substring("prod:".length());
		}

	}

}
