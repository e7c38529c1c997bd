package io.distributedlock.benchmarks.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.DetachedLocks;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.benchmarks.client.AnnotationClients.Application;
import io.distributedlock.benchmarks.client.AnnotationClients.OurOrders;
import io.distributedlock.benchmarks.client.AnnotationClients.RedissonAspect;
import io.distributedlock.benchmarks.client.AnnotationClients.RedissonOrders;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.spring.DistributedLock;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RLockReactive;
import org.redisson.api.RedissonClient;
import org.redisson.api.RedissonReactiveClient;
import org.redisson.config.Config;
import reactor.core.publisher.Mono;

import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/**
 * A Spring Boot application with default settings, and its four ways to acquire a lock.
 * The system property {@code cluster} selects a Cluster, {@code replica} is the port of a
 * replica, and {@code client} is the client of this library.
 */
public final class InterfaceClients {

	private InterfaceClients() {
	}

	/**
	 * Starts the application, and returns its clients by the name of the interface.
	 */
	public static Map<String, LockClient> start(Library library, int port, String prefix) {
		Map<String, Object> properties = new HashMap<>(Map.of("spring.data.redis.host", Endpoint.HOST,
				"spring.data.redis.port", port, "spring.data.redis.client-type", System.getProperty("client"),
				"distributed-lock.store", "redis", "distributed-lock.redis.prefix", prefix + ":",
				"spring.autoconfigure.exclude", AnnotationClients.LOCK4J));
		if (Boolean.getBoolean("cluster")) {
			properties.put("spring.data.redis.cluster.nodes", Endpoint.HOST + ":" + port);
		}
		SpringApplicationBuilder application = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.bannerMode(Banner.Mode.OFF)
			.properties(properties);
		return (library != Library.REDISSON) ? Ours.start(application) : redisson(application, port, prefix + ":");
	}

	private static Map<String, LockClient> redisson(SpringApplicationBuilder application, int port, String prefix) {
		RedissonClient client = Redisson.create(redissonConfig(port));
		RedissonReactiveClient reactive = client.reactive();
		RedissonLocks locks = new RedissonLocks(client, prefix);
		RedissonOrders orders = application.sources(RedissonOrders.class)
			.initializers((GenericApplicationContext context) -> context.registerBean(RedissonAspect.class,
					() -> new RedissonAspect(locks)))
			.run()
			.getBean(RedissonOrders.class);
		AtomicLong owners = new AtomicLong();
		return Map.of("annotation", orders::place, "template", locks, "mono", (key, section) -> {
			RLockReactive lock = reactive.getLock(prefix + key);
			long owner = owners.incrementAndGet();
			Mono.usingWhen(lock.lock(owner).thenReturn(owner), (held) -> Mono.fromRunnable(section), lock::unlock)
				.block();
			return true;
		}, "detached", (key, section) -> {
			RLock lock = client.getLock(prefix + key);
			long owner = owners.incrementAndGet();
			lock.lockAsync(Endpoint.TTL.toSeconds(), TimeUnit.SECONDS, owner).toCompletableFuture().join();
			section.run();
			lock.unlockAsync(owner).toCompletableFuture().join();
			return true;
		});
	}

	private static Config redissonConfig(int port) {
		String host = "redis://" + Endpoint.HOST + ":";
		Integer replica = Integer.getInteger("replica");
		Config config = new Config();
		if (Boolean.getBoolean("cluster")) {
			config.useClusterServers().addNodeAddress(host + port);
		}
		else if (replica != null) {
			// Redisson sends no WAIT to a single server.
			config.useMasterSlaveServers().setMasterAddress(host + port).addSlaveAddress(host + replica);
		}
		else {
			config.useSingleServer().setAddress(host + port);
		}
		return config;
	}

	/**
	 * A separate class, because Redisson's JVM lacks the classes of this library.
	 */
	static class Ours {

		@DistributedLock(name = OurClient.NAME, key = "#id")
		Mono<Void> place(String id, Runnable section) {
			return Mono.fromRunnable(section);
		}

		static Map<String, LockClient> start(SpringApplicationBuilder application) {
			ApplicationContext context = application.sources(OurOrders.class, Ours.class).run();
			Ours reactive = context.getBean(Ours.class);
			LockTemplate template = context.getBean(LockTemplate.class);
			DetachedLocks detached = context.getBean(DetachedLocks.class);
			return Map.of("annotation", context.getBean(OurOrders.class)::place, "template", (key, section) -> {
				template.executeWithoutResult(LockRequest.of(OurClient.NAME, key), (lease) -> section.run());
				return true;
			}, "mono", (key, section) -> {
				reactive.place(key, section).block();
				return true;
			}, "detached", (key, section) -> {
				LockRequest request = LockRequest.of(OurClient.NAME, key).withTtl(Endpoint.TTL);
				String token = detached.acquire(request).token();
				section.run();
				return detached.release(request, token);
			});
		}

	}

}
