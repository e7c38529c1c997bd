package io.distributedlock.boot.autoconfigure.engine;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import io.distributedlock.boot.autoconfigure.engine.Servers.Store;
import io.distributedlock.boot.autoconfigure.jdbc.LockDataSource;
import io.distributedlock.boot.autoconfigure.redis.LockRedisConnectionFactory;
import io.distributedlock.boot.autoconfigure.redlock.RedlockConnectionDetails;
import io.distributedlock.store.redis.RedisLockStore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A client bean that can move to another server is reported at startup.
 */
@Tag("all")
class MovableClientTests {

	private static final Servers servers = new Servers();

	@AfterAll
	static void stopServers() {
		servers.close();
	}

	@ParameterizedTest
	@ValueSource(classes = { ScopedLettuce.class, ScopedJedis.class, ScopedInterface.class, ScopedWithoutProxy.class })
	void scopedConnectionFactoryIsReportedUnlessLocksHaveTheirOwn(Class<?> configuration) {
		assertThat(warnings(Store.LETTUCE, configuration)).singleElement()
			.asString()
			.startsWith("io.distributedlock.")
			.contains("Redis connection factory 'client'", "scope 'refresh'",
					"@Bean(defaultCandidate = false) @LockRedisConnectionFactory");
		assertThat(warnings(Store.LETTUCE, configuration, FactoryForLocks.class)).isEmpty();
	}

	@Test
	void scopedConnectionFactoryOfACustomStoreIsReported() {
		assertThat(warnings(Store.LETTUCE, ScopedLettuce.class, CustomStore.class)).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(classes = { ScopedDataSource.class, WrappedDataSource.class, SwappableDataSource.class })
	void movableDataSourceIsReportedUnlessLocksHaveTheirOwn(Class<?> configuration) {
		assertThat(warnings(Store.JDBC, configuration)).singleElement()
			.asString()
			.contains("DataSource 'client'", "@Bean(defaultCandidate = false) @LockDataSource");
		assertThat(warnings(Store.JDBC, configuration, DataSourceForLocks.class)).isEmpty();
	}

	@Test
	void scopedConnectionDetailsAreReported() {
		assertThat(warnings(Store.REDLOCK, ScopedRedlock.class)).singleElement()
			.asString()
			.contains("Redlock connection details bean 'client'", "scope 'refresh'");
	}

	private static List<String> warnings(Store store, Class<?>... configurations) {
		try (CachingScope scope = new CachingScope(); Warnings warnings = new Warnings()) {
			servers.application(store)
				.withInitializer((context) -> context.getBeanFactory().registerScope("refresh", scope))
				.withUserConfiguration(configurations)
				.run((context) -> assertThat(context).hasNotFailed());
			return warnings.messages().stream().filter((message) -> message.contains("another server")).toList();
		}
	}

	private static LettuceConnectionFactory lettuce() {
		return new LettuceConnectionFactory("127.0.0.1", servers.redis(0).port());
	}

	private static DataSource database() {
		return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
	}

	static class ScopedLettuce {

		@Bean
		@Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
		LettuceConnectionFactory client() {
			return lettuce();
		}

	}

	static class ScopedJedis {

		@Bean
		@Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
		JedisConnectionFactory client() {
			return new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", servers.redis(0).port()));
		}

	}

	static class ScopedInterface {

		@Bean
		@Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
		RedisConnectionFactory client() {
			return lettuce();
		}

	}

	static class ScopedWithoutProxy {

		@Bean
		@Scope("refresh")
		LettuceConnectionFactory client() {
			return lettuce();
		}

	}

	static class FactoryForLocks {

		@Bean(defaultCandidate = false)
		@LockRedisConnectionFactory
		LettuceConnectionFactory forLocks() {
			return lettuce();
		}

	}

	static class CustomStore {

		@Bean
		RedisLockStore store(RedisConnectionFactory client) {
			return RedisLockStore.builder(client).build();
		}

	}

	static class ScopedDataSource {

		@Bean
		@Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
		DataSource client() {
			return database();
		}

	}

	static class WrappedDataSource extends ScopedDataSource {

		@Bean
		@Primary
		DataSource wrapper(@Qualifier("client") DataSource client) {
			return new DelegatingDataSource(client);
		}

	}

	static class SwappableDataSource {

		@Bean
		DataSource client() {
			return ProxyFactory.getProxy(DataSource.class, new HotSwappableTargetSource(database()));
		}

	}

	static class DataSourceForLocks {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource forLocks() {
			return database();
		}

	}

	static class ScopedRedlock {

		@Bean
		@Scope(scopeName = "refresh", proxyMode = ScopedProxyMode.TARGET_CLASS)
		RedlockConnectionDetails client() {
			return () -> List.of(node(0), node(1), node(2));
		}

		private static String node(int number) {
			return "127.0.0.1:" + servers.redis(number).port();
		}

	}

	/** Keeps its beans as the refresh scope of Spring Cloud does between refreshes. */
	private static final class CachingScope implements org.springframework.beans.factory.config.Scope, AutoCloseable {

		private final Map<String, Object> beans = new ConcurrentHashMap<>();

		private final Map<String, Runnable> destructions = new ConcurrentHashMap<>();

		@Override
		public Object get(String name, ObjectFactory<?> factory) {
			return this.beans.computeIfAbsent(name, (missing) -> factory.getObject());
		}

		@Override
		public @Nullable Object remove(String name) {
			return this.beans.remove(name);
		}

		@Override
		public void registerDestructionCallback(String name, Runnable callback) {
			this.destructions.put(name, callback);
		}

		@Override
		public void close() {
			this.destructions.values().forEach(Runnable::run);
		}

	}

}
