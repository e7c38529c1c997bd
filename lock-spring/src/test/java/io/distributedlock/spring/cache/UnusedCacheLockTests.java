package io.distributedlock.spring.cache;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.cache.concurrent.ConcurrentMapCache;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that the lock of a cache entry has no minimum hold if its loader did not run.
 */
class UnusedCacheLockTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final LockEngine engine = LockEngine.builder()
		.store(InMemoryLockServer.create().connect("jvm-1"))
		.locks(Map.of("cache", LockSettings.NONE.withMinHold(Duration.ofMinutes(5))))
		.build();

	@AfterEach
	void closeEngine() {
		this.engine.close();
	}

	@Test
	void rejectedLoaderFreesTheLock() {
		assertThat(retrieve((task) -> {
			throw new RejectedExecutionException();
		})).failsWithin(TIMEOUT);
		assertThat(retrieve(Runnable::run)).succeedsWithin(TIMEOUT);
	}

	@Test
	void cancelledLoaderFreesTheLock() {
		CompletableFuture<Runnable> task = new CompletableFuture<>();
		CompletableFuture<String> result = retrieve(task::complete);
		assertThat(task).succeedsWithin(TIMEOUT);
		result.cancel(false);
		task.join().run();
		assertThat(retrieve(Runnable::run)).succeedsWithin(TIMEOUT);
	}

	private CompletableFuture<String> retrieve(Executor executor) {
		return new LockingCache(new ConcurrentMapCache("prices"), this.engine, "cache", OnLockFailure.THROW, executor)
			.retrieve("key", () -> CompletableFuture.completedFuture("value"));
	}

}
