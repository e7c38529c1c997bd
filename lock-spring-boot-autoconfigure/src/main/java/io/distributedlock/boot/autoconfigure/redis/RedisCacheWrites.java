package io.distributedlock.boot.autoconfigure.redis;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.distributedlock.LockContext;
import io.distributedlock.spi.internal.DaemonThreads;
import io.netty.util.concurrent.FastThreadLocalThread;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.core.NativeDetector;
import org.springframework.core.Ordered;
import org.springframework.data.redis.cache.CacheStatisticsCollector;
import org.springframework.data.redis.cache.RedisCache;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Makes a thread that holds a lock wait for its writes to a Redis cache. Otherwise, a
 * write could reach Redis after the release, and the next holder would read a stale
 * entry. The application's writer and cache configuration remain in use.
 */
final class RedisCacheWrites implements BeanPostProcessor, Ordered {

	private static final Logger logger = LoggerFactory.getLogger(RedisCacheWrites.class);

	/** Lettuce's default, for clients whose reactive commands have no timeout. */
	private static final Duration TIMEOUT = Duration.ofMinutes(1);

	// Runs before the post-processor of the cache adapter, which has no order.
	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (!(bean instanceof RedisCacheManager) || NativeDetector.inNativeImage()) {
			return bean;
		}
		Map<Lookup, Cache> caches = new ConcurrentReferenceHashMap<>();
		ProxyFactory factory = new ProxyFactory(bean);
		factory.setProxyTargetClass(true);
		factory.addAdvice((MethodInterceptor) (call) -> {
			Object result = call.proceed();
			return (result instanceof Cache cache && call.getMethod().getName().equals("getCache"))
					? caches.computeIfAbsent(new Lookup(cache, holdsLock()), (key) -> decorate(cache, key.locked()))
					: result;
		});
		try {
			Object proxy = factory.getProxy(bean.getClass().getClassLoader());
			logger.info("A thread that holds a lock waits for its writes to the Redis caches of '{}'.", beanName);
			return proxy;
		}
		catch (AopConfigException ex) {
			logger.info("Cache manager '{}' cannot be proxied. Its writer must use immediateWrites() if"
					+ " its caches are written under a lock.", beanName);
			return bean;
		}
	}

	private static Cache decorate(Cache cache, boolean locked) {
		if (cache instanceof TransactionAwareCacheDecorator aware
				&& cache.getClass() == TransactionAwareCacheDecorator.class) {
			return new TransactionAwareCacheDecorator(decorate(aware.getTargetCache(), locked));
		}
		// The methods of an application's subclass or writer must not be bypassed.
		if (!(cache instanceof RedisCache redis) || cache.getClass() != RedisCache.class
				|| redis.getNativeCache().getClass().getPackage() != RedisCacheWriter.class.getPackage()
				|| !redis.getNativeCache().supportsAsyncRetrieve()) {
			return cache;
		}
		ProxyFactory factory = new ProxyFactory(redis.getNativeCache());
		factory.addAdvice((MethodInterceptor) (call) -> (locked || holdsLock()) ? write(redis.getNativeCache(), call)
				: call.proceed());
		RedisCacheWriter writer = (RedisCacheWriter) factory.getProxy(RedisCacheWriter.class.getClassLoader());
		return new RedisCache(redis.getName(), writer, redis.getCacheConfiguration()) {
		};
	}

	private static @Nullable Object write(RedisCacheWriter writer, MethodInvocation call) throws Throwable {
		// An event loop may be the thread that has to read the reply.
		if (Thread.currentThread() instanceof FastThreadLocalThread || Schedulers.isInNonBlockingThread()) {
			return call.proceed();
		}
		@Nullable Object[] args = call.getArguments();
		if (args.length < 2 || !(args[0] instanceof String name) || !(args[1] instanceof byte[] key)) {
			return call.proceed();
		}
		switch (call.getMethod().getName()) {
			case "get" -> {
				// Only the blocking method locks the cache during a load.
				boolean blocks = !isOnCommonPool() || (hasLoader(args) && locksTheCache(writer, name, key));
				return blocks ? call.proceed() : read(writer, name, key, args);
			}
			case "put" ->
				Mono.fromFuture(writer.store(name, key, (byte[]) Objects.requireNonNull(args[2]), (Duration) args[3]))
					.block(TIMEOUT);
			case "evict", "remove" -> await(() -> drain(writer, name, key).evictIfPresent(name, key));
			case "clear", "clean" -> await(() -> drain(writer, name, key).invalidate(name, key));
			default -> {
				return call.proceed();
			}
		}
		return null;
	}

	// While Lettuce blocks a thread of the common pool, that thread runs other tasks,
	// which would re-enter its locks.
	private static boolean isOnCommonPool() {
		return ForkJoinTask.getPool() == ForkJoinPool.commonPool();
	}

	private static boolean hasLoader(@Nullable Object[] args) {
		return args.length == 5;
	}

	// The writer has no accessor, but only a locking writer records a wait for its lock.
	private static boolean locksTheCache(RedisCacheWriter writer, String name, byte[] key) {
		CacheStatisticsCollector statistics = CacheStatisticsCollector.create();
		Mono.fromFuture(writer.withStatisticsCollector(statistics).retrieve(name, key)).block(TIMEOUT);
		return statistics.getCacheStatistics(name).getLockWaitDuration(TimeUnit.NANOSECONDS) > 0;
	}

	// The further arguments are none, a time to idle, or a loader with a ttl and a flag
	// that makes this ttl a time to idle.
	private static byte @Nullable [] read(RedisCacheWriter writer, String name, byte[] key, @Nullable Object[] args) {
		boolean loads = hasLoader(args);
		Object timeToIdle = (args.length == 3) ? args[2] : (loads && Boolean.TRUE.equals(args[4])) ? args[3] : null;
		byte[] value = Mono.fromFuture(writer.retrieve(name, key, (Duration) timeToIdle)).block(TIMEOUT);
		if (value == null && loads && args[2] instanceof Supplier<?> loader) {
			value = (byte[]) loader.get();
			Mono.fromFuture(writer.store(name, key, value, (Duration) args[3])).block(TIMEOUT);
		}
		return value;
	}

	private static void await(Runnable command) {
		if (!isOnCommonPool()) {
			command.run();
			return;
		}
		Executor thread = (task) -> DaemonThreads.create(task, "lock-cache-eviction").start();
		Mono.fromFuture(CompletableFuture.runAsync(command, thread)).block();
	}

	// A blocking eviction uses another connection, so it could overtake an earlier put. A
	// read on the connection of that put returns after it.
	private static RedisCacheWriter drain(RedisCacheWriter writer, String name, byte[] key) {
		Mono.fromFuture(writer.withStatisticsCollector(CacheStatisticsCollector.none()).retrieve(name, key))
			.block(TIMEOUT);
		return writer;
	}

	private static boolean holdsLock() {
		return !LockContext.leases().isEmpty();
	}

	// For a method that returns a future, Spring looks the cache up under the lock, but
	// writes to it on the thread that completes the future.
	private record Lookup(Cache cache, boolean locked) {
	}

}
