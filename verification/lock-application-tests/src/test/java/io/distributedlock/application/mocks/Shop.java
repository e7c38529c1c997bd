package io.distributedlock.application.mocks;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockContext;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.DistributedLock;
import reactor.core.publisher.Mono;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.TaskDecorator;

/**
 * Methods of all kinds, each of which insists on its lock.
 */
class Shop {

	@DistributedLock(name = "stock", key = "#productId")
	public String buy(String productId) {
		LockContext.assertHeld("stock");
		return "bought " + productId;
	}

	@DistributedLock(name = "stock", lockAll = { "#one", "#other" })
	public String buyBoth(String one, String other) {
		LockContext.assertHeld("stock");
		return "bought " + one + " and " + other;
	}

	@DistributedLock(name = "stock", key = "#productId")
	public CompletableFuture<String> order(String productId) {
		LockContext.assertHeld("stock");
		return CompletableFuture.completedFuture("ordered " + productId);
	}

	@DistributedLock(name = "stock", key = "#productId")
	public Mono<String> reserve(String productId) {
		LockContext.assertHeld("stock");
		return Mono.just("reserved " + productId);
	}

	@DistributedLock(name = "payment", key = "#id", waitTime = "0s", keepFor = "10m")
	public String pay(long id) {
		LockContext.assertHeld("payment");
		return "paid " + id;
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfigurationWithoutDatabase
	@Import(Shop.class)
	static class Application {

		@Bean
		TaskDecorator lockTaskDecorator() {
			return (task) -> task;
		}

	}

}
