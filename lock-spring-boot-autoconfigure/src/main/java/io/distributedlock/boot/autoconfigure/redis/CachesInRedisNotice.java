package io.distributedlock.boot.autoconfigure.redis;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Tells of caches that are in Redis although nobody has said so: Spring Boot prefers
 * Redis to caches within the JVM as soon as there is a connection to it, be it for locks
 * alone.
 *
 * @param beans the bean factory
 * @param environment the environment
 */
record CachesInRedisNotice(BeanFactory beans, Environment environment) implements StartupCheck {

	private static final Logger logger = LoggerFactory.getLogger(CachesInRedisNotice.class);

	/** Those of Spring Boot 4 and 3. */
	private static final List<String> CHOICE_OF_REDIS = List.of(
			"org.springframework.boot.cache.autoconfigure.RedisCacheConfiguration",
			"org.springframework.boot.autoconfigure.cache.RedisCacheConfiguration");

	/** What Spring Boot asks for after Redis, and what to call it. */
	private static final Map<String, String> PASSED_OVER = Map.of("com.github.benmanes.caffeine.cache.Caffeine",
			"caffeine", "org.cache2k.extra.spring.SpringCache2kCacheManager", "cache2k");

	@Override
	public Stream<Finding> check(Application application) {
		if (!this.environment.containsProperty("spring.cache.type")
				&& CHOICE_OF_REDIS.stream().anyMatch(this.beans::containsBean)) {
			log();
		}
		return Stream.empty();
	}

	private static void log() {
		ClassLoader classLoader = CachesInRedisNotice.class.getClassLoader();
		Optional<String> local = PASSED_OVER.entrySet()
			.stream()
			.filter((library) -> ClassUtils.isPresent(library.getKey(), classLoader))
			.map(Map.Entry::getValue)
			.findFirst();
		if (local.isPresent()) {
			logger.warn("The caches of this application are stored in Redis, not in {}."
					+ " Spring Boot prefers Redis whenever a Redis connection is configured, even if it"
					+ " is only intended for locks. Set spring.cache.type={} to keep the caches in"
					+ " the JVM, or spring.cache.type=redis if Redis is intended.", local.get(), local.get());
		}
		else {
			logger.info("The caches of this application are stored in Redis. Set spring.cache.type=simple to"
					+ " keep them in the JVM, or spring.cache.type=redis if Redis is intended.");
		}
	}

}
