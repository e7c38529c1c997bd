package io.distributedlock.boot.autoconfigure.redis;

import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.server.MarkedBeanCheck;
import io.distributedlock.boot.autoconfigure.server.StoreClients;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockStore;
import io.distributedlock.store.redis.RedisLockStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.util.ClassUtils;

/**
 * Auto-configuration for locks in Redis. The store takes servers, credentials and TLS
 * from the application's {@link RedisConnectionFactory}, that is from
 * {@code spring.data.redis.*}, and opens connections of its own. A
 * {@link LockRedisConnectionFactory} bean or {@code distributed-lock.redis.url} selects a
 * dedicated server instead.
 */
@AutoConfiguration(before = DistributedLockAutoConfiguration.class,
		afterName = { "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
				"org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration" })
@ConditionalOnClass({ RedisLockStore.class, RedisConnectionFactory.class })
@Conditional(OnRedisConnectionFactoryCondition.class)
@ConditionalOnLockStore("redis")
@EnableConfigurationProperties(DistributedLockProperties.class)
@ImportRuntimeHints(RedisLockStoreAutoConfiguration.Hints.class)
public final class RedisLockStoreAutoConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(RedisLockStoreAutoConfiguration.class);

	private static final int RE_CHECKS_OF_QUEUE_ENTRY = 3;

	@Bean
	static MarkedBeanCheck lockRedisConnectionFactoryCheck() {
		return new MarkedBeanCheck(RedisConnectionFactory.class, LockRedisConnectionFactory.class,
				Stream.of("url", "host", "port", "sentinel.nodes", "cluster.nodes", "masterreplica.nodes")
					.map("spring.data.redis."::concat)
					.toList(),
				RedisOperations.class, "Templates, caches and sessions");
	}

	@Bean
	static CachesInRedisNotice cachesInRedisNotice(BeanFactory beanFactory, Environment environment) {
		return new CachesInRedisNotice(beanFactory, environment);
	}

	@Bean
	static RedissonNameMappers distributedLockRedissonNameMappers() {
		return new RedissonNameMappers();
	}

	@Bean
	static RedissonNameMapperCheck redissonNameMapperCheck(ConfigurableListableBeanFactory beanFactory,
			DistributedLockProperties properties, Environment environment, RedissonNameMappers mappers) {
		return new RedissonNameMapperCheck(beanFactory, properties, environment, mappers);
	}

	@Bean
	static CacheClearingCheck distributedLockCacheClearingCheck(ConfigurableListableBeanFactory beanFactory,
			DistributedLockProperties properties) {
		return new CacheClearingCheck(beanFactory, properties);
	}

	@Bean
	@Lazy
	DedicatedRedis distributedLockDedicatedRedis(DistributedLockProperties properties) {
		return new DedicatedRedis(properties);
	}

	// Lazy, so that an application that switches locks off needs no Redis.
	@Bean
	@Lazy
	@ConditionalOnMissingBean
	RedisLockStore redisLockStore(@LockRedisConnectionFactory ObjectProvider<RedisConnectionFactory> marked,
			ObjectProvider<RedisConnectionFactory> all, DedicatedRedis dedicated, ObjectProvider<SslBundles> sslBundles,
			DistributedLockProperties properties, LockInstanceId instanceId, CacheClearingCheck caches,
			ConfigurableListableBeanFactory beanFactory) {
		RedisConnectionFactory bean = marked.getIfAvailable();
		if (dedicated.isConfigured()) {
			if (bean == null) {
				return start(
						dedicated.hasCredentialsInUrl() ? ConnectionSource.URL_WITH_CREDENTIALS : ConnectionSource.URL,
						dedicated.connectionFactory(sslBundles.getIfAvailable(), beanFactory.getBeanClassLoader()),
						properties, instanceId, caches);
			}
			// Not an error, because an application can read these names for its bean.
			logger.warn("Locks use the @LockRedisConnectionFactory bean, so distributed-lock.redis.url, .username,"
					+ " .password and .ssl.bundle do not apply. Remove either the bean or these properties."
					+ " If that changes the server, stop all instances first.");
		}
		RedisConnectionFactory factory = (bean != null) ? bean : applicationFactory(all);
		StoreClients.register(beanFactory, "redisLockStore", RedisConnectionFactory.class,
				LockRedisConnectionFactory.class);
		return start((bean != null) ? ConnectionSource.BEAN : ConnectionSource.APPLICATION, factory, properties,
				instanceId, caches);
	}

	private static RedisLockStore start(ConnectionSource source, RedisConnectionFactory connectionFactory,
			DistributedLockProperties properties, LockInstanceId instanceId, CacheClearingCheck caches) {
		caches.setLockConnection(source, connectionFactory);
		return source.start(() -> {
			RedisLockStore.Builder builder = RedisLockStore.builder(connectionFactory)
				.prefix(properties.redis().prefix())
				.instanceId(instanceId.value())
				.reservation(properties.reservation())
				.queueEntryTtl(properties.recheck().multipliedBy(RE_CHECKS_OF_QUEUE_ENTRY))
				.commandTimeout(properties.commandTimeout())
				.replicaTimeout(properties.redis().replicaTimeout());
			properties.redis().replicas().ifPresent(builder::waitReplicas);
			return builder;
		}, properties.redis().startWhenUnavailable());
	}

	private static RedisConnectionFactory applicationFactory(ObjectProvider<RedisConnectionFactory> all) {
		RedisConnectionFactory factory = all.getIfUnique();
		if (factory == null) {
			throw new LockStoreSetupException(
					"There are several RedisConnectionFactory beans, but none is selected for the lock store.",
					"Mark one with @LockRedisConnectionFactory or @Primary.");
		}
		return factory;
	}

	/**
	 * The scripts that the store reads from its jar, and its settings for Jedis.
	 */
	static final class Hints implements RuntimeHintsRegistrar {

		private static final String JEDIS_SETTINGS = "org.springframework.data.redis.connection.jedis.JedisClientConfiguration";

		@Override
		public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
			hints.resources().registerPattern("io/distributedlock/store/redis/*.lua");
			if (ClassUtils.isPresent("redis.clients.jedis.Jedis", classLoader)) {
				hints.proxies().registerJdkProxy(TypeReference.of(JEDIS_SETTINGS));
			}
			if (CacheClearingCheck.isCacheSupportPresent(classLoader)) {
				CacheClearing.registerHints(hints.reflection());
			}
		}

	}

}
