package io.distributedlock.application.lifecycle;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.DistributedLock;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.TaskDecorator;

/**
 * An application that ends itself while it has a lock, in the way that its first argument
 * says.
 */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfigurationWithoutDatabase
@Import(EndingApplication.Batch.class)
class EndingApplication {

	static final String ENDING = "ending";

	@Bean
	TaskDecorator lockTaskDecorator() {
		return (task) -> task;
	}

	public static void main(String[] arguments) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(EndingApplication.class)
			.web(WebApplicationType.NONE)
			.run(arguments);
		LockTemplate locks = context.getBean(LockTemplate.class);
		Batch batch = context.getBean(Batch.class);
		switch (arguments[0]) {
			case "exits" -> batch.run(() -> exit(0));
			case "exits in a method that returns a future" -> batch.runAsync(() -> exit(0)).join();
			case "closes" -> batch.run(() -> {
				System.out.println(ENDING);
				exit(SpringApplication.exit(context));
			});
			case "forgets" -> {
				locks.acquire(LockRequest.of("batch"));
				exit(0);
			}
			case "pays" -> batch.pay(() -> System.out.println(ENDING));
			case "dies" -> batch.pay(() -> {
				System.out.println(ENDING);
				Runtime.getRuntime().halt(0);
			});
			default -> throw new IllegalArgumentException(arguments[0]);
		}
	}

	private static void exit(int code) {
		System.out.println(ENDING);
		System.exit(code);
	}

	static class Batch {

		@DistributedLock(name = "batch")
		public void run(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "batch")
		public CompletableFuture<Void> runAsync(Runnable work) {
			work.run();
			return CompletableFuture.completedFuture(null);
		}

		@DistributedLock(name = "payment", keepFor = "10m")
		public void pay(Runnable work) {
			work.run();
		}

	}

}
