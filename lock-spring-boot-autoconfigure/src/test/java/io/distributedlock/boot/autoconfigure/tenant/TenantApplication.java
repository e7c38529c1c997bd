package io.distributedlock.boot.autoconfigure.tenant;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.tenant.ReactiveLockTenantResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.task.TaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/**
 * An application whose tenant is in a thread-local variable or in the Reactor context.
 */
@EnableAsync
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration({ AopAutoConfiguration.class, TaskExecutionAutoConfiguration.class,
		MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
		DistributedLockAspectAutoConfiguration.class, ReactiveLockAutoConfiguration.class })
class TenantApplication {

	static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	static <T> T as(String tenant, Supplier<T> action) {
		String previous = TENANT.get();
		TENANT.set(tenant);
		try {
			return action.get();
		}
		finally {
			TENANT.set(previous);
		}
	}

	@Bean
	Resolver resolver() {
		return new Resolver();
	}

	@Bean
	TaskDecorator lockTaskDecorator() {
		return (task) -> {
			String tenant = TENANT.get();
			return () -> as(tenant, () -> {
				task.run();
				return null;
			});
		};
	}

	@Bean
	Orders orders() {
		return new Orders();
	}

	static class Resolver implements ReactiveLockTenantResolver {

		final AtomicInteger threadReads = new AtomicInteger();

		@Override
		public String currentTenant() {
			this.threadReads.incrementAndGet();
			return TENANT.get();
		}

		// Like the reactive security context, the value may be available only later.
		@Override
		public Mono<String> subscriberTenant() {
			return Mono.deferContextual((context) -> context.getOrDefault("tenant", Mono.<String>empty()));
		}

	}

	static class Orders {

		static String tenantOfLease(long id) {
			return LockContext.current(LockKey.of("order", id)).orElseThrow().key().tenant();
		}

		@DistributedLock(name = "order", key = "#id", waitTime = "0s", fallback = "busy")
		public String pay(long id, Supplier<String> work) {
			return work.get();
		}

		String busy(long id, Supplier<String> work, LockException ex) {
			return "busy";
		}

		@Async
		@DistributedLock(name = "order", key = "#id", waitTime = "0s", fallback = "busyLater")
		public CompletableFuture<String> payAsync(long id, Supplier<String> work) {
			return CompletableFuture.completedFuture(work.get());
		}

		@DistributedLock(name = "order", key = "#id", waitTime = "0s", fallback = "busyLater")
		public CompletableFuture<String> payLater(long id, Supplier<String> work) {
			return CompletableFuture.completedFuture(work.get());
		}

		CompletableFuture<String> busyLater(long id, Supplier<String> work, LockException ex) {
			return CompletableFuture.completedFuture("busy");
		}

		@DistributedLock(name = "order", key = "#id", waitTime = "0s", onFailure = OnFailure.SKIP)
		public Mono<String> payReactively(long id, Mono<String> work) {
			return work;
		}

		@DistributedLock(name = "order", key = "#id")
		public Flux<String> stream(long id) {
			return Flux.just(tenantOfLease(id));
		}

		@DistributedLock(name = "order", lockAll = "#ids", waitTime = "0s", keepFor = "1m", onFailure = OnFailure.SKIP)
		public String submit(List<Long> ids) {
			return "submitted";
		}

		@DistributedLock(name = "order", lockAll = "#ids", waitTime = "0s", keepFor = "1m", onFailure = OnFailure.SKIP)
		public Mono<String> submitReactively(List<Long> ids) {
			return Mono.just("submitted");
		}

	}

}
