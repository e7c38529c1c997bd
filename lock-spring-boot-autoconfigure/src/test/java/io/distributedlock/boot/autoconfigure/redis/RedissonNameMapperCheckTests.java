package io.distributedlock.boot.autoconfigure.redis;

import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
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
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for {@link RedissonNameMapperCheck}.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("all")
class RedissonNameMapperCheckTests {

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
	void customMapperFailsStartup() {
		run(new Config().setNameMapper(new EnvironmentPrefix()), (context) -> assertThat(context).getFailure()
			.hasMessageContaining("The NameMapper of the Redisson client 'redisson' does not apply"));
	}

	@Test
	void defaultMapperOrExplicitPrefixIsAccepted(CapturedOutput output) {
		ContextConsumer<AssertableApplicationContext> starts = (context) -> assertThat(context)
			.hasSingleBean(RedisLockStore.class);
		run(new Config(), starts);
		run(new Config().setNameMapper(new EnvironmentPrefix()), starts, "distributed-lock.redis.prefix=lock:");
		assertThat(output.getAll().lines())
			.noneMatch((line) -> line.contains("WARN") && line.contains("share its connections"));
	}

	@Test
	void mapperThatChangesNoNameStartsAndRejectsCallsOnceItDoes() {
		TenantPrefix mapper = new TenantPrefix();
		run(new Config().setNameMapper(mapper), (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest request = LockRequest.of("stock", 1);
			mapper.tenant.set("red:");
			assertThatIllegalStateException().isThrownBy(() -> locks.acquire(request))
				.withMessageContainingAll("NameMapper", "distributed-lock.redis.prefix");
			assertThatIllegalStateException().isThrownBy(() -> locks.acquireAsync(request));
			assertThatIllegalStateException().isThrownBy(() -> locks.acquireAll(List.of(request)));
			mapper.tenant.remove();
			locks.acquire(request).release();
		});
	}

	@Test
	void explicitPrefixAllowsCallsWhileTheMapperChangesNames() {
		TenantPrefix mapper = new TenantPrefix();
		run(new Config().setNameMapper(mapper), (context) -> {
			mapper.tenant.set("red:");
			try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 1))) {
				assertThat(lease.isHeld()).isTrue();
			}
		}, "distributed-lock.redis.prefix=lock:");
	}

	@Test
	void mapperIsAcceptedIfNoLockUsesRedis() {
		run(new Config().setNameMapper(new EnvironmentPrefix()),
				(context) -> assertThat(context).hasSingleBean(RedisLockStore.class), "distributed-lock.store=memory",
				"distributed-lock.redis.enabled=true");
	}

	private void run(Config config, ContextConsumer<AssertableApplicationContext> check, String... properties) {
		config.useSingleServer().setAddress("redis://127.0.0.1:" + redis.port());
		RedissonClient client = Redisson.create(config);
		try {
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(RedisLockStoreAutoConfiguration.class,
						MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class))
				.withPropertyValues(properties)
				.withBean("redisson", RedissonClient.class, () -> client)
				.withBean(RedissonConnectionFactory.class, () -> new RedissonConnectionFactory(client))
				.run(check);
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

	static class TenantPrefix implements NameMapper {

		final ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> "");

		@Override
		public String map(String name) {
			return this.tenant.get() + name;
		}

		@Override
		public String unmap(String name) {
			return name.substring(this.tenant.get().length());
		}

	}

}
