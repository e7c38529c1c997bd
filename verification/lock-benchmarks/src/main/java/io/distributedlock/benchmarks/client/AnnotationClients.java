package io.distributedlock.benchmarks.client;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.Lock;

import com.baomidou.lock.annotation.Lock4j;
import io.distributedlock.LockInspector;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.spring.DistributedLock;
import io.micrometer.core.instrument.MeterRegistry;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;

import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/**
 * Spring Boot applications with Actuator, a Prometheus registry and one annotated method.
 */
final class AnnotationClients {

	static final String LOCK4J = "com.baomidou.lock.spring.boot.autoconfigure.LockAutoConfiguration,"
			+ "com.baomidou.lock.spring.boot.autoconfigure.RedisTemplateLockAutoConfiguration";

	private AnnotationClients() {
	}

	static LockClient start(Library library, Endpoint endpoint) {
		Map<String, Object> properties = new HashMap<>(Map.of("spring.data.redis.host", Endpoint.HOST,
				"spring.data.redis.port", endpoint.port(), "spring.data.redis.client-type",
				(endpoint.client() == Client.JEDIS) ? "jedis" : "lettuce", "lock4j.lock-key-prefix", endpoint.prefix(),
				"distributed-lock.store", "redis", "distributed-lock.redis.prefix", endpoint.prefix() + ":"));
		if (library != Library.LOCK4J) {
			properties.put("spring.autoconfigure.exclude", LOCK4J);
		}
		if (library == Library.BACKGROUND) {
			properties.put("distributed-lock.locks." + OurClient.NAME + ".background-release", true);
		}
		SpringApplicationBuilder application = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.bannerMode(Banner.Mode.OFF)
			.properties(properties);
		return switch (library) {
			case LOCK4J -> application.sources(Lock4jOrders.class).run().getBean(Lock4jOrders.class)::place;
			case REDISSON -> application.sources(RedissonOrders.class)
				.initializers((GenericApplicationContext context) -> context.registerBean(RedissonAspect.class,
						() -> new RedissonAspect(new RedissonLocks(endpoint))))
				.run()
				.getBean(RedissonOrders.class)::place;
			default -> new OurApplication(application.sources(OurOrders.class).run(), library == Library.BACKGROUND);
		};
	}

	@EnableAutoConfiguration
	static class Application {

	}

	static class OurOrders {

		@DistributedLock(name = OurClient.NAME, key = "#id")
		boolean place(String id, Runnable section) {
			section.run();
			return true;
		}

	}

	static class Lock4jOrders {

		// For the expiry, see PeerClients.lock4j.
		@Lock4j(name = OurClient.NAME, keys = "#id", expire = 30_000)
		boolean place(String id, Runnable section) {
			section.run();
			return true;
		}

	}

	static class RedissonOrders {

		@RedissonLocked
		boolean place(String id, Runnable section) {
			section.run();
			return true;
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@Target(ElementType.METHOD)
	@interface RedissonLocked {

	}

	/**
	 * The cheapest possible aspect: the key is the first argument, without an expression.
	 */
	@Aspect
	static class RedissonAspect {

		private final RedissonLocks locks;

		RedissonAspect(RedissonLocks locks) {
			this.locks = locks;
		}

		@Around("@annotation(io.distributedlock.benchmarks.client.AnnotationClients.RedissonLocked)")
		Object lock(ProceedingJoinPoint call) throws Throwable {
			Lock lock = this.locks.lock(call.getArgs()[0]);
			lock.lock();
			try {
				return call.proceed();
			}
			finally {
				lock.unlock();
			}
		}

	}

	private static final class OurApplication implements LockClient {

		private final OurOrders orders;

		private final LockInspector inspector;

		private final boolean background;

		OurApplication(ApplicationContext context, boolean background) {
			this.orders = context.getBean(OurOrders.class);
			this.inspector = context.getBean(LockInspector.class);
			this.background = background;
			this.orders.place("first", () -> {
			});
			// Throws an exception if the application runs without the library's meters.
			context.getBean(MeterRegistry.class).get("lock.acquire").timers();
		}

		@Override
		public boolean run(String key, Runnable section) {
			return this.orders.place(key, section);
		}

		@Override
		public void awaitRelease(String key) {
			if (this.background) {
				OurClient.awaitRelease(this.inspector, key);
			}
		}

	}

}
