package io.distributedlock.boot.autoconfigure.redis;

import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.store.redis.startup.Transports;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.PatternMatchUtils;

/**
 * Fails startup if clearing a Redis cache would delete the locks.
 */
final class CacheClearingCheck extends RedisStoreCheck {

	private volatile @Nullable LockConnection locks;

	CacheClearingCheck(ConfigurableListableBeanFactory beans, DistributedLockProperties properties) {
		super(beans, properties);
	}

	static boolean isCacheSupportPresent(@Nullable ClassLoader classLoader) {
		return ClassUtils.isPresent("org.springframework.cache.transaction.TransactionAwareCacheDecorator", classLoader)
				&& ClassUtils.isPresent("org.springframework.data.redis.cache.RedisCacheManager", classLoader);
	}

	void setLockConnection(ConnectionSource source, RedisConnectionFactory factory) {
		this.locks = new LockConnection(source, factory);
	}

	@Override
	public Stream<Finding> check(Application application) {
		LockConnection locks = this.locks;
		if (locks == null || !isCacheSupportPresent(this.beans.getBeanClassLoader()) || !isStoreUsed(application)) {
			return Stream.empty();
		}
		return CacheClearing.findAll(this.beans)
			.stream()
			.filter((clearing) -> matchesAllLocks(clearing.pattern())
					&& locks.sharesDatabaseWith(clearing.connectionFactory()))
			.map((clearing) -> finding(clearing, locks.source()));
	}

	private boolean matchesAllLocks(String pattern) {
		return pattern.endsWith("*") && PatternMatchUtils.simpleMatch(pattern, this.properties.redis().prefix());
	}

	private Finding finding(CacheClearing clearing, ConnectionSource source) {
		String cache = (clearing.cache() != null) ? "the cache '" + clearing.cache() + "'" : "a cache";
		String prefixes = clearing.pattern().equals("*")
				? "Enable cache key prefixes: remove spring.cache.redis.use-key-prefix=false, disableKeyPrefix(), or"
						+ " the computePrefixWith(...) that returns an empty prefix."
				: "Change the key prefix of the cache, so that '" + this.properties.redis().prefix()
						+ "' does not start with it.";
		String location = (source == ConnectionSource.BEAN) ? "in the @LockRedisConnectionFactory bean"
				: "with " + DedicatedRedis.URL + "=redis://host:port/database";
		return Finding.setup(clearing.manager(),
				"Clearing " + cache + " of the cache manager '" + clearing.manager() + "' would delete all locks, so"
						+ " two callers could hold the same lock. The cache uses the Redis database of the locks, and"
						+ " clearing it deletes all keys that match '" + clearing.pattern() + "'.",
				prefixes + " Alternatively, create the cache manager with a connection factory for another database"
						+ " or server, or move the locks to one " + location
						+ ". Stop all instances before you move the locks.");
	}

	private record LockConnection(ConnectionSource source, RedisConnectionFactory factory) {

		// Compares the configurations, because Redis may be unavailable at startup.
		boolean sharesDatabaseWith(RedisConnectionFactory other) {
			return this.factory == other || (Transports.database(this.factory) == Transports.database(other)
					&& servers(this.factory).equals(servers(other)));
		}

		private static Set<String> servers(RedisConnectionFactory factory) {
			return Stream.of(Transports.address(factory).split("[, ]"))
				.map((server) -> server.contains(":") ? server.toLowerCase(Locale.ROOT) : server)
				.map((server) -> server.replaceFirst("^localhost:", "127.0.0.1:"))
				.collect(Collectors.toSet());
		}

	}

}
