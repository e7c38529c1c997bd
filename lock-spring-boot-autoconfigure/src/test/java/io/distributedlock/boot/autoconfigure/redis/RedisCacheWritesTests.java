package io.distributedlock.boot.autoconfigure.redis;

import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import io.lettuce.core.api.StatefulRedisConnection;
import io.netty.util.concurrent.FastThreadLocalThread;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link RedisCacheWrites}. Redis delays all writes for a moment, so a write
 * that the caller does not wait for is still missing when the call returns.
 */
@Tag("gate")
class RedisCacheWritesTests {

	private static final String ENTRY = "balances::1";

	private static RedisServerProcess redis;

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, CacheAutoConfiguration.class,
				CacheLockAutoConfiguration.class, RedisCacheWritesAutoConfiguration.class))
		.withUserConfiguration(Caching.class)
		.withBean(Balances.class)
		.withPropertyValues(TestTimes.TIMEOUT_PROPERTY, "spring.data.redis.host=127.0.0.1",
				"spring.data.redis.port=" + redis.port(), "spring.cache.type=redis");

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@BeforeEach
	void empty() {
		redis.command("FLUSHALL");
	}

	@Test
	void writesUnderALockCompleteAndKeepTheCacheConfiguration() {
		this.runner
			.withPropertyValues("spring.cache.redis.time-to-live=1h", "spring.cache.redis.enable-statistics=true")
			.run((context) -> {
				assertWritesComplete(context);
				assertThat(context.getBean(StringRedisTemplate.class).getExpire(ENTRY)).isBetween(3000L, 3600L);
				assertThat(((RedisCache) cache(context)).getStatistics().getPuts()).isEqualTo(4);
				assertThat(cache(context)).isSameAs(cache(context));
			});
	}

	@Test
	void writesCompleteOnTheCommonPool() {
		this.runner.run((context) -> CompletableFuture
			.runAsync(() -> assertWritesComplete(context), ForkJoinPool.commonPool()::execute)
			.get());
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void readsOnTheCommonPoolAvoidTheBlockingClient(boolean timeToIdle) {
		RedisCacheConfiguration hour = RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofHours(1));
		this.runner.withBean(SlowConnections.class)
			.withBean(RedisCacheConfiguration.class, () -> timeToIdle ? hour.enableTimeToIdle() : hour)
			.run((context) -> {
				StringRedisTemplate template = context.getBean(StringRedisTemplate.class);
				assertThat(readOnCommonPool(context, (cache) -> cache.get(1))).isNull();
				assertThat(readOnCommonPool(context, (cache) -> cache.get(1, () -> 7))).isEqualTo(7);
				assertThat(template.getExpire(ENTRY)).isBetween(3000L, 3600L);
				for (Function<Cache, Object> read : List.<Function<Cache, Object>>of((cache) -> cache.get(1).get(),
						(cache) -> cache.get(1, () -> 8))) {
					template.expire(ENTRY, Duration.ofMinutes(5));
					assertThat(readOnCommonPool(context, read)).isEqualTo(7);
					assertThat(template.getExpire(ENTRY) > 300).as("The read extends the ttl").isEqualTo(timeToIdle);
				}
				assertThat(context.getBean(SlowConnections.class).blocksTheCommonPool).isFalse();
			});
	}

	@Test
	void lockingWriterLocksTheCacheDuringALoadOnTheCommonPool() {
		this.runner.withUserConfiguration(LockingManager.class).run((context) -> {
			StringRedisTemplate template = context.getBean(StringRedisTemplate.class);
			assertThat(readOnCommonPool(context, (cache) -> cache.get(1, () -> template.hasKey("balances~lock"))))
				.isEqualTo(true);
			assertThat(template.keys("balances*")).containsExactly(ENTRY);
		});
	}

	private static Object readOnCommonPool(ApplicationContext context, Function<Cache, Object> read) throws Exception {
		return CompletableFuture
			.supplyAsync(
					() -> context.getBean(LockTemplate.class)
						.execute(LockRequest.of("balance"), (lease) -> read.apply(cache(context))),
					ForkJoinPool.commonPool()::execute)
			.get();
	}

	@Test
	void transactionAwareCachesBehindTheCacheAdapterAreCovered() {
		this.runner.withPropertyValues("distributed-lock.cache.enabled=true")
			.withBean(RedisCacheManagerBuilderCustomizer.class, () -> (builder) -> builder.transactionAware())
			.run(RedisCacheWritesTests::assertWritesComplete);
	}

	@Test
	void cacheManagerOfTheApplicationIsCovered() {
		this.runner.withUserConfiguration(CustomManager.class).run(RedisCacheWritesTests::assertWritesComplete);
	}

	@Test
	void evictionDoesNotOvertakeAnEarlierAsynchronousPut() {
		this.runner.withBean(SlowConnections.class).run((context) -> {
			context.getBean(Balances.class).evict(1);
			context.getBean(SlowConnections.class).delayAsynchronousCommands();
			cache(context).put(1, 1);
			context.getBean(Balances.class).evict(1);
			assertThat(cache(context).retrieve(1)).succeedsWithin(Duration.ofSeconds(10)).isNull();
		});
	}

	@Test
	void writesWithoutALockOrOnAnEventLoopRemainAsynchronous() {
		this.runner.run((context) -> {
			Runnable put = () -> cache(context).put(1, 1);
			redis.command("CLIENT", "PAUSE", "20000", "WRITE");
			try {
				CompletableFuture.runAsync(put).get(10, TimeUnit.SECONDS);
				CompletableFuture
					.runAsync(
							() -> context.getBean(LockTemplate.class)
								.executeWithoutResult(LockRequest.of("balance"), (lease) -> put.run()),
							(task) -> new FastThreadLocalThread(task).start())
					.get(10, TimeUnit.SECONDS);
			}
			finally {
				redis.command("CLIENT", "UNPAUSE");
			}
		});
	}

	@Test
	void customWriterAndFinalManagerAreNotReplaced() {
		RedisCacheWriter writer = (RedisCacheWriter) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { RedisCacheWriter.class }, (proxy, method, args) -> true);
		RedisCacheManager custom = (RedisCacheManager) new RedisCacheWrites()
			.postProcessAfterInitialization(RedisCacheManager.builder(writer).build(), "custom");
		assertThat(custom.getCache("balances").getNativeCache() == writer).isTrue();
		FinalManager manager = new FinalManager(writer);
		assertThat(new RedisCacheWrites().postProcessAfterInitialization(manager, "final")).isSameAs(manager);
	}

	private static void assertWritesComplete(ApplicationContext context) {
		Balances balances = context.getBean(Balances.class);
		StringRedisTemplate template = context.getBean(StringRedisTemplate.class);
		// Opens both connections, which takes longer than the pause.
		assertThat(cache(context).retrieve(1)).succeedsWithin(Duration.ofSeconds(10));
		assertThat(template.hasKey(ENTRY)).isFalse();
		Cache earlier = cache(context);
		Runnable direct = () -> context.getBean(LockTemplate.class)
			.executeWithoutResult(LockRequest.of("balance"), (lease) -> earlier.evict(1));
		List<Runnable> calls = List.of(() -> balances.put(1), () -> balances.evict(1), () -> balances.load(1),
				balances::clear, () -> balances.putLater(1).join(), direct, () -> balances.put(1));
		assertThat(calls.stream().map((call) -> {
			redis.command("CLIENT", "PAUSE", "100", "WRITE");
			call.run();
			return template.hasKey(ENTRY);
		})).containsExactly(true, false, true, false, true, false, true);
	}

	private static Cache cache(ApplicationContext context) {
		return context.getBean(CacheManager.class).getCache("balances");
	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching
	static class Caching {

	}

	@Configuration(proxyBeanMethods = false)
	static class CustomManager {

		@Bean
		CacheManager cacheManager(RedisConnectionFactory connections) {
			return RedisCacheManager.create(connections);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class LockingManager {

		@Bean
		CacheManager cacheManager(RedisConnectionFactory connections) {
			return RedisCacheManager.builder(RedisCacheWriter.lockingRedisCacheWriter(connections)).build();
		}

	}

	static class SlowConnections extends LettuceConnectionFactory {

		volatile boolean blocksTheCommonPool;

		SlowConnections() {
			super("127.0.0.1", redis.port());
		}

		@Override
		public RedisConnection getConnection() {
			if (ForkJoinTask.inForkJoinPool()) {
				this.blocksTheCommonPool = true;
			}
			return super.getConnection();
		}

		void delayAsynchronousCommands() {
			((StatefulRedisConnection<ByteBuffer, ByteBuffer>) getSharedReactiveConnection()).async()
				.blpop(0.3, ByteBuffer.allocate(1));
		}

	}

	static final class FinalManager extends RedisCacheManager {

		FinalManager(RedisCacheWriter writer) {
			super(writer, RedisCacheConfiguration.defaultCacheConfig());
		}

	}

	static class Balances {

		@CachePut("balances")
		@DistributedLock(name = "balance")
		public int put(int id) {
			return 1;
		}

		@CachePut("balances")
		@DistributedLock(name = "balance")
		public CompletableFuture<Integer> putLater(int id) {
			return CompletableFuture.supplyAsync(() -> 1, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
		}

		@Cacheable("balances")
		@DistributedLock(name = "balance")
		public int load(int id) {
			return 1;
		}

		@CacheEvict("balances")
		@DistributedLock(name = "balance")
		public void evict(int id) {
		}

		@CacheEvict(cacheNames = "balances", allEntries = true)
		@DistributedLock(name = "balance")
		public void clear() {
		}

	}

}
