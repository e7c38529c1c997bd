package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.store.Waits;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that calls on shared threads do not share their locks or values.
 */
@Tag("gate")
@Timeout(60)
class SharedThreadsTests extends EngineFixture {

	private final InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();

	@ParameterizedTest
	@ValueSource(strings = { "release", "extend", "batch", "find" })
	void waitOnAFullCommonPoolRunsNoOtherTask(String operation) throws Exception {
		FaultyLockStore store = FaultyLockStore.around(this.server.connect("pool"));
		LockEngine locks = engine((builder) -> builder.store(store.store()).commandTimeout(Duration.ofSeconds(5)));
		ThreadLocal<Boolean> inside = ThreadLocal.withInitial(() -> false);
		CompletableFuture<Void> all = CompletableFuture.supplyAsync(() -> {
			Lease lease = locks.acquire(stock());
			store.otherwise((kind) -> Fault.delay(Duration.ofMillis(20)));
			CompletableFuture<?>[] others = IntStream.range(0, 4 * ForkJoinPool.getCommonPoolParallelism())
				.mapToObj((id) -> CompletableFuture.runAsync(() -> {
					assertThat(inside.get()).isFalse();
					locks.find(LockKey.of("order", id), null);
				}, ForkJoinPool.commonPool()::execute))
				.toArray(CompletableFuture<?>[]::new);
			inside.set(true);
			try (lease) {
				switch (operation) {
					case "extend" -> lease.extend(Duration.ofMinutes(5));
					case "batch" -> locks.acquireAll(List.of(LockRequest.of("a"), LockRequest.of("b"))).close();
					case "find" -> locks.find(key(), null);
					default -> lease.close();
				}
			}
			finally {
				inside.remove();
			}
			return CompletableFuture.allOf(others);
		}, ForkJoinPool.commonPool()::execute).get();
		all.get();
	}

	@Test
	void taskThatTheWaitDependsOnRunsOnAnotherThread() throws Exception {
		ForkJoinPool pool = new ForkJoinPool(1);
		// Behaves on this pool as every future does on a common pool with several
		// threads.
		CompletableFuture<Thread> reply = new CompletableFuture<>() {

			@Override
			public ForkJoinPool defaultExecutor() {
				return pool;
			}

		};
		try {
			CompletableFuture.runAsync(() -> {
				reply.completeAsync(Thread::currentThread);
				Thread.currentThread().interrupt();
				assertThat(Waits.get(reply)).isNotSameAs(Thread.currentThread());
				assertThat(Thread.interrupted()).isTrue();
			}, pool).get();
		}
		finally {
			reply.cancel(false);
			pool.shutdownNow();
		}
	}

	@Test
	void callbackThreadDoesNotKeepTheValuesOfItsCreator() throws Exception {
		FutureTask<String> seen = new FutureTask<>(this.tenant::get);
		onThread(() -> {
			this.tenant.set("caller");
			gates(this.engine).context().callbacks().execute(seen);
			return null;
		});
		assertThat(seen.get()).isNull();
	}

	@Test
	void threadsOfAStoreKeepTheValuesOfTheStartup() throws Exception {
		onThread(() -> {
			this.tenant.set("startup");
			ThreadFactory factory = DaemonThreads.withCurrentValues(() -> "store");
			for (String caller : List.of("first", "second")) {
				this.tenant.set(caller);
				FutureTask<String> seen = new FutureTask<>(this.tenant::get);
				factory.newThread(seen).start();
				assertThat(seen.get()).isEqualTo("startup");
			}
			return null;
		}).get();
	}

}
