package io.distributedlock.boot.autoconfigure.redis;

import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ReflectionUtils;

/**
 * The keys that Spring Data Redis deletes when one cache is cleared. It converts
 * {@code *} like any other cache key, and deletes all keys that match the result. Neither
 * that conversion nor the connection factory of a cache is public, so both are accessed
 * by reflection. This class requires Spring's cache support on the classpath.
 *
 * @param manager the bean name of the cache manager
 * @param cache the name of the cache, or null for the default configuration
 * @param pattern the pattern of the deleted keys
 * @param connectionFactory the connection factory of the cache
 */
record CacheClearing(String manager, @Nullable String cache, String pattern, RedisConnectionFactory connectionFactory) {

	private static final Logger logger = LoggerFactory.getLogger(CacheClearing.class);

	private static final String DEFAULT_WRITER = "org.springframework.data.redis.cache.DefaultRedisCacheWriter";

	private static final String ANY_NAME = "any-cache";

	/**
	 * Inspects the Redis caches of an application without sending a command. Caches with
	 * a custom writer are omitted, because their server is unknown.
	 * @param beans contains the cache managers
	 * @return one element for each known cache and each default configuration
	 */
	static List<CacheClearing> findAll(ListableBeanFactory beans) {
		return Stream.of(beans.getBeanNamesForType(CacheManager.class, false, false))
			.filter((name) -> mayUseRedis(beans.getType(name)))
			.flatMap((name) -> attempt(name, () -> redisManagers(beans.getBean(name)))
				.flatMap((manager) -> ofManager(name, manager)))
			.toList();
	}

	// Lazy managers of other cache libraries are not instantiated.
	private static boolean mayUseRedis(@Nullable Class<?> type) {
		return type != null && Stream
			.of(RedisCacheManager.class, CompositeCacheManager.class, TransactionAwareCacheManagerProxy.class)
			.anyMatch((known) -> known.isAssignableFrom(type) || type.isAssignableFrom(known));
	}

	private static Stream<RedisCacheManager> redisManagers(@Nullable Object manager) {
		Object target = (manager != null) ? AopProxyUtils.getSingletonTarget(manager) : null;
		if (target != null) {
			return redisManagers(target);
		}
		if (manager instanceof TransactionAwareCacheManagerProxy) {
			return redisManagers(field(manager, "targetCacheManager"));
		}
		if (manager instanceof CompositeCacheManager && field(manager, "cacheManagers") instanceof Collection<?> all) {
			return all.stream().flatMap(CacheClearing::redisManagers);
		}
		return (manager instanceof RedisCacheManager redis) ? Stream.of(redis) : Stream.empty();
	}

	private static Stream<CacheClearing> ofManager(String bean, RedisCacheManager manager) {
		// Unlike getCache, this method does not add the cache to the manager.
		Stream<CacheClearing> defaults = attempt(bean,
				() -> ofCache(bean, null, call(manager, "getMissingCache", String.class, ANY_NAME)).stream());
		return Stream.concat(defaults, attempt(bean, () -> manager.getCacheNames().stream())
			.flatMap((name) -> attempt(bean, () -> ofCache(bean, name, manager.getCache(name)).stream())));
	}

	private static Optional<CacheClearing> ofCache(String bean, @Nullable String name, @Nullable Object cache) {
		if (cache instanceof TransactionAwareCacheDecorator decorator) {
			Cache target = decorator.getTargetCache();
			return ofCache(bean, name, target);
		}
		if (cache instanceof RedisCache redis && redis.getNativeCache().getClass().getName().equals(DEFAULT_WRITER)
				&& field(redis.getNativeCache(), "connectionFactory") instanceof RedisConnectionFactory factory
				&& call(redis, "createCacheKey", Object.class, "*") instanceof String key
				&& call(redis, "serializeCacheKey", String.class, key) instanceof byte[] pattern) {
			return Optional.of(new CacheClearing(bean, name, new String(pattern, StandardCharsets.UTF_8), factory));
		}
		return Optional.empty();
	}

	// Application code can fail outside a request, such as a prefix that needs a tenant.
	private static <T> Stream<T> attempt(String bean, Supplier<Stream<T>> step) {
		try {
			return step.get().toList().stream();
		}
		catch (RuntimeException ex) {
			logger.debug("Could not check whether clearing a cache of '{}' deletes locks.", bean, ex);
			return Stream.empty();
		}
	}

	private static @Nullable Object field(Object target, String name) {
		return new DirectFieldAccessor(target).getPropertyValue(name);
	}

	private static @Nullable Object call(Object target, String name, Class<?> parameter, Object argument) {
		Method method = Objects.requireNonNull(ReflectionUtils.findMethod(target.getClass(), name, parameter), name);
		ReflectionUtils.makeAccessible(method);
		return ReflectionUtils.invokeMethod(method, target, argument);
	}

	/**
	 * Registers the members that this class accesses by reflection.
	 * @param hints the hints of a native image
	 */
	static void registerHints(ReflectionHints hints) {
		Stream.of(RedisCacheManager.class, RedisCache.class)
			.forEach((type) -> hints.registerType(type, MemberCategory.INVOKE_DECLARED_METHODS));
		hints.registerType(TypeReference.of(DEFAULT_WRITER), (type) -> type.withField("connectionFactory"));
		hints.registerType(CompositeCacheManager.class, (type) -> type.withField("cacheManagers"));
		hints.registerType(TransactionAwareCacheManagerProxy.class, (type) -> type.withField("targetCacheManager"));
	}

}
