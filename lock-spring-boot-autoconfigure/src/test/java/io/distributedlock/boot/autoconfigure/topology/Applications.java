package io.distributedlock.boot.autoconfigure.topology;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Applications that use locks.
 */
final class Applications {

	private Applications() {
	}

	/**
	 * Returns an application without a store.
	 */
	static ApplicationContextRunner runner() {
		return new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(SslAutoConfiguration.class, DistributedLockAutoConfiguration.class))
			.withPropertyValues("distributed-lock.wait-time=30s");
	}

	/**
	 * Uses several keys, renews a lock, and passes it to a waiting instance, so that the
	 * stores open all their connections.
	 */
	static void useLocks(ApplicationContext first, ApplicationContext second) throws Exception {
		LockTemplate locks = first.getBean(LockTemplate.class);
		for (int i = 0; i < 10; i++) {
			assertThat(locks.acquire(LockRequest.of("stock", i)).release()).isTrue();
		}
		LockRequest request = LockRequest.of("stock", "shared");
		CompletableFuture<Boolean> waiter;
		try (Lease lease = locks.acquire(request)) {
			lease.extend(Duration.ofMinutes(1));
			waiter = CompletableFuture.supplyAsync(() -> second.getBean(LockTemplate.class).acquire(request).release(),
					(task) -> new Thread(task, "waiter").start());
			await().during(Duration.ofMillis(100)).until(() -> !waiter.isDone());
		}
		assertThat(waiter.get(30, TimeUnit.SECONDS)).isTrue();
	}

}
