package io.distributedlock.boot.autoconfigure.redis;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;
import org.springframework.data.redis.serializer.StringRedisSerializer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link CacheClearingCheck}, with a real Redis.
 */
@Tag("gate")
class CacheClearingCheckTests {

	private static final String NO_PREFIX = "spring.cache.redis.use-key-prefix=false";

	private static final RedisCacheConfiguration PREFIXED = RedisCacheConfiguration.defaultCacheConfig();

	private static final RedisCacheConfiguration UNPREFIXED = PREFIXED.disableKeyPrefix();

	private static RedisServerProcess redis;

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, CacheAutoConfiguration.class,
				RedisLockStoreAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class,
				RedisCacheWritesAutoConfiguration.class, CacheLockAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + redis.port(),
				TestTimes.TIMEOUT_PROPERTY);

	private final ApplicationContextRunner caching = this.runner.withUserConfiguration(Caching.class);

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.data.redis.client-type=lettuce", "spring.data.redis.client-type=jedis",
			"distributed-lock.cache.enabled=true", "spring.data.redis.database=3" })
	void disabledKeyPrefixFailsStartup(String property) {
		assertRejected(this.caching.withPropertyValues(NO_PREFIX, property), "'cacheManager'", "match '*'", NO_PREFIX,
				"distributed-lock.redis.url");
	}

	static Stream<Named<Function<RedisConnectionFactory, CacheManager>>> unsafeManagers() {
		return Stream.of(Named.of("default configuration", (factory) -> manager(factory, UNPREFIXED)),
				Named.of("one cache of a transaction-aware manager",
						(factory) -> RedisCacheManager.builder(factory)
							.withCacheConfiguration("products", UNPREFIXED)
							.transactionAware()
							.build()),
				Named.of("empty prefix", (factory) -> manager(factory, PREFIXED.computePrefixWith((name) -> ""))),
				Named.of("lock prefix", (factory) -> manager(factory, PREFIXED.computePrefixWith((name) -> "lock:"))),
				Named.of("proxy", (factory) -> new TransactionAwareCacheManagerProxy(manager(factory, UNPREFIXED))),
				Named.of("composite", (factory) -> new CompositeCacheManager(manager(factory, UNPREFIXED))));
	}

	@ParameterizedTest
	@MethodSource("unsafeManagers")
	void customManagerThatClearsLocksFailsStartup(Function<RedisConnectionFactory, CacheManager> manager) {
		assertRejected(with(manager), "'custom'");
		assertRejected(with(manager).withPropertyValues("distributed-lock.cache.enabled=true"), "'custom'");
	}

	@Test
	@Tag("long")
	void lazyInitializationDoesNotSkipTheCheck() {
		assertRejected(with((factory) -> manager(factory, UNPREFIXED)).withInitializer(
				(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
				"'custom'");
	}

	@Test
	@Tag("long")
	void prefixThatStartsTheLockPrefixFailsStartupUntilItIsChanged() {
		String locks = "distributed-lock.redis.prefix=shop:lock:";
		assertRejected(with((factory) -> manager(factory, PREFIXED.computePrefixWith((name) -> "shop:")))
			.withPropertyValues(locks), "match 'shop:*'", "'shop:lock:' does not start with it");
		assertLockSurvives(with((factory) -> manager(factory, PREFIXED.computePrefixWith((name) -> "shop:cache:")))
			.withPropertyValues(locks));
	}

	static Stream<Named<Function<RedisConnectionFactory, CacheManager>>> safeManagers() {
		return Stream
			.of(Named.of("prefixes", (factory) -> manager(factory, PREFIXED)), Named.of("cache with the name lock",
					(factory) -> RedisCacheManager.builder(factory).withCacheConfiguration("lock", PREFIXED).build()),
					Named.of("unused default configuration",
							(factory) -> RedisCacheManager.builder(factory)
								.cacheDefaults(UNPREFIXED)
								.withCacheConfiguration("products", PREFIXED)
								.disableCreateOnMissingCache()
								.build()),
					Named.of("serializer that adds a prefix", (factory) -> manager(factory, UNPREFIXED
						.serializeKeysWith(SerializationPair.fromSerializer(new PrefixingSerializer())))));
	}

	@ParameterizedTest
	@MethodSource("safeManagers")
	@Tag("long")
	void managerWithSeparateKeysStarts(Function<RedisConnectionFactory, CacheManager> manager) {
		assertLockSurvives(with(manager));
	}

	@Test
	@Tag("long")
	void prefixThatRequiresARequestDoesNotFailStartup() {
		with((factory) -> manager(factory, PREFIXED.computePrefixWith((name) -> {
			throw new IllegalStateException("No tenant");
		}))).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(context.getBean(CacheManager.class).getCacheNames()).isEmpty();
		});
	}

	@Test
	void springBootDefaultsStart() {
		assertLockSurvives(this.caching);
	}

	@Test
	@Tag("long")
	void lockUrlMustNameAnotherDatabaseOrServer() {
		ApplicationContextRunner unprefixed = this.caching.withPropertyValues(NO_PREFIX);
		String url = "distributed-lock.redis.url=redis://127.0.0.1:";
		assertRejected(unprefixed.withPropertyValues(url + redis.port(), "spring.data.redis.host=localhost"));
		assertLockSurvives(unprefixed.withPropertyValues(url + redis.port() + "/1"));
		try (RedisServerProcess dedicated = RedisServerProcess.start()) {
			assertLockSurvives(unprefixed.withPropertyValues(url + dedicated.port()));
		}
	}

	@Test
	@Tag("long")
	void lockConnectionFactoryMustUseAnotherDatabase() {
		ApplicationContextRunner marked = this.caching.withUserConfiguration(MarkedFactory.class)
			.withPropertyValues(NO_PREFIX);
		assertRejected(marked.withBean(Integer.class, () -> 0), "in the @LockRedisConnectionFactory bean");
		assertLockSurvives(marked.withBean(Integer.class, () -> 1));
	}

	@Test
	@Tag("long")
	void cachesInAnotherDatabaseStart() {
		LettuceConnectionFactory other = factory(2);
		other.start();
		try {
			assertLockSurvives(with((factory) -> manager(other, UNPREFIXED)));
		}
		finally {
			other.destroy();
		}
	}

	@Test
	@Tag("long")
	void anotherDefaultStoreStartsUnlessALockSelectsRedis() {
		ApplicationContextRunner memory = this.caching.withPropertyValues(NO_PREFIX, "distributed-lock.store=memory",
				"distributed-lock.redis.enabled=true");
		assertLockSurvives(memory);
		assertRejected(memory.withPropertyValues("distributed-lock.locks.stock.store=redis"));
		assertRejected(memory.withBean(Shop.class));
	}

	@ParameterizedTest
	@ValueSource(strings = { "spring.cache.type=simple", "distributed-lock.enabled=false" })
	@Tag("long")
	void propertyIsIgnoredWithoutRedisCachesOrLocks(String property) {
		this.caching.withPropertyValues(NO_PREFIX, property).run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	@Tag("long")
	void propertyIsIgnoredWithoutCaching() {
		ApplicationContextRunner unprefixed = this.runner.withPropertyValues(NO_PREFIX);
		unprefixed.run((context) -> assertThat(context).hasNotFailed());
		unprefixed.withClassLoader(new FilteredClassLoader("org.springframework.cache.transaction"))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	private ApplicationContextRunner with(Function<RedisConnectionFactory, CacheManager> manager) {
		return this.runner.withInitializer((context) -> ((GenericApplicationContext) context).registerBean("custom",
				CacheManager.class, () -> manager.apply(context.getBean(RedisConnectionFactory.class))));
	}

	private static RedisCacheManager manager(RedisConnectionFactory factory, RedisCacheConfiguration defaults) {
		return RedisCacheManager.builder(factory).cacheDefaults(defaults).build();
	}

	private static LettuceConnectionFactory factory(int database) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
		server.setDatabase(database);
		return new LettuceConnectionFactory(server);
	}

	private static void assertRejected(ApplicationContextRunner application, String... texts) {
		application.run((context) -> {
			assertThat(context).hasFailed();
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("would delete all locks");
			assertThat(texts)
				.allSatisfy((text) -> assertThat(analysis.getDescription() + analysis.getAction()).contains(text));
		});
	}

	private static void assertLockSurvives(ApplicationContextRunner application) {
		application.run((context) -> {
			Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 42));
			CacheManager caches = context.getBean(CacheManager.class);
			Objects.requireNonNull(caches.getCache("products")).invalidate();
			caches.getCacheNames().forEach((name) -> Objects.requireNonNull(caches.getCache(name)).invalidate());
			assertThat(lease.release()).isTrue();
		});
	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching
	static class Caching {

	}

	@Configuration(proxyBeanMethods = false)
	static class MarkedFactory {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		LettuceConnectionFactory lockConnectionFactory(Integer database) {
			return factory(database);
		}

	}

	static class Shop {

		@DistributedLock(name = "stock", store = "redis")
		public void buy() {
		}

	}

	private static final class PrefixingSerializer extends StringRedisSerializer {

		@Override
		public byte[] serialize(@Nullable String key) {
			return ("cache:" + key).getBytes(StandardCharsets.UTF_8);
		}

	}

}
