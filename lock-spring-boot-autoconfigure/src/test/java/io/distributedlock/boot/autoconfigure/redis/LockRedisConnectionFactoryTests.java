package io.distributedlock.boot.autoconfigure.redis;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LockRedisConnectionFactory}, on a server for locks beside that of the
 * application.
 */
@Tag("all")
class LockRedisConnectionFactoryTests {

	private static RedisServerProcess locks;

	private static int shop;

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(DataRedisAutoConfiguration.class, RedisLockStoreAutoConfiguration.class,
						DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("spring.data.redis.port=" + shop);

	@BeforeAll
	static void start() {
		locks = RedisServerProcess.start();
		shop = FreePorts.reserve();
	}

	@AfterAll
	static void stop() {
		locks.close();
	}

	@Test
	void serverForLocksAloneLeavesTheApplicationItsOwn() {
		this.runner.withUserConfiguration(ForLocksAlone.class).run((context) -> {
			assertThat(context.getBean(StringRedisTemplate.class).getConnectionFactory()).isInstanceOfSatisfying(
					LettuceConnectionFactory.class, (factory) -> assertThat(factory.getPort()).isEqualTo(shop));
			try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "1"))) {
				lease.assertHeld();
				assertThat(locks.command("KEYS", "lock:*stock:1")).contains("stock:1");
			}
		});
	}

	@Test
	void serverForLocksThatTheApplicationWouldUseAsWellIsRefusedWithTheRightLine() {
		this.runner.withUserConfiguration(ForAnybody.class).run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("RedisConnectionFactory bean 'locks'",
					"spring.data.redis.port is set", "sessions");
			assertThat(analysis.getAction()).contains("@Bean(defaultCandidate = false) @LockRedisConnectionFactory");
		});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void beanTakesPrecedenceOverTheUrlWithAWarning(CapturedOutput output) {
		this.runner.withUserConfiguration(ForLocksAlone.class)
			.withPropertyValues("distributed-lock.redis.url=redis://127.0.0.1:" + shop)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).contains("Remove either the bean or these properties");
	}

	@Test
	void adviceForAnUnreachableServerNamesTheBean() {
		this.runner.withUserConfiguration(Unreachable.class).run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getAction()).contains("the @LockRedisConnectionFactory bean");
			assertThat(analysis.getDescription() + analysis.getAction()).doesNotContain("spring.data.redis");
		});
	}

	private static RedisConnectionFactory factory() {
		return new LettuceConnectionFactory("127.0.0.1", locks.port());
	}

	@Configuration(proxyBeanMethods = false)
	static class ForLocksAlone {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		RedisConnectionFactory locks() {
			return factory();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Unreachable {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		RedisConnectionFactory locks() {
			return new LettuceConnectionFactory("127.0.0.1", FreePorts.reserve());
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class ForAnybody {

		@Bean
		@LockRedisConnectionFactory
		RedisConnectionFactory locks() {
			return factory();
		}

	}

}
