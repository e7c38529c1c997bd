package io.distributedlock.application.oncall;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures an application on Redis with millions of kept keys and with very many waiting
 * callers. It takes minutes, so it runs by name only. The figures go to the log.
 */
class LoadDrill {

	private static final Logger logger = LoggerFactory.getLogger(LoadDrill.class);

	private static final String STORE = "distributed-lock.store=" + System.getProperty("drill.store", "redis");

	private static final Duration HOUR = Duration.ofHours(1);

	private final Instance instance = instance();

	private final LockTemplate locks = this.instance.locks();

	private final String name = "drill-" + System.nanoTime();

	private static Instance instance() {
		return new Instance(Servers.REDIS.port(), STORE, "distributed-lock.jdbc.enabled=" + STORE.endsWith("jdbc"),
				"distributed-lock.jdbc.initialize-schema=always", "spring.datasource.hikari.maximum-pool-size=10",
				"distributed-lock.shutdown.timeout=1s");
	}

	@AfterEach
	void close() {
		this.instance.close();
	}

	/** Run it with {@code -Xmx256m}. */
	@Test
	void keptKeys() {
		int keys = Integer.getInteger("drill.keys", 2_000_000);
		List<Long> heap = new ArrayList<>();
		for (int part = 0; part < 10; part++) {
			int from = part * (keys / 10);
			assertThat(countInParallel(from, from + keys / 10, this::pay)).isEqualTo(keys / 10);
			heap.add(usedHeap() >> 20);
		}
		int duplicates = countInParallel(0, keys, this::pay);
		logger.info("{} keys, heap in MB after each tenth {}, after the duplicates {}, duplicates admitted {}", keys,
				heap, usedHeap() >> 20, duplicates);
		assertThat(duplicates).isZero();
		assertThat(heap.get(9) - heap.get(0)).isLessThan(10);
	}

	private boolean pay(int id) {
		LockRequest request = LockRequest.of(this.name, id).withWaitTime(Duration.ZERO);
		try {
			return this.locks.execute(request.withKeepFor(Duration.ofHours(24)), (lease) -> true);
		}
		catch (LockNotAcquiredException ex) {
			return false;
		}
	}

	/** All callers arrive in one burst, and time out together. */
	@Test
	void waitersOnDifferentKeys() {
		int keys = Integer.getInteger("drill.waiters", 100_000);
		try (Instance holder = instance()) {
			countInParallel(0, keys,
					(id) -> holder.hold(LockRequest.of(this.name, id).withTtl(HOUR).withRenew(false)).isHeld());
			Map<String, Integer> health = new TreeMap<>();
			observe(Duration.ofSeconds(5), health);
			logger.info("Unrelated lock without waiters: {}", observe(Duration.ofSeconds(5), health));
			long heapBefore = usedHeap();
			Map<String, Integer> outcomes = new ConcurrentSkipListMap<>();
			CompletableFuture<Void> all = CompletableFuture.supplyAsync(() -> waitForAll(keys, outcomes))
				.thenCompose((callers) -> callers);
			logger.info("Unrelated lock while they arrive: {}", observe(Duration.ofSeconds(10), health));
			logger.info("Unrelated lock while they wait: {}", observe(Duration.ofSeconds(10), health));
			logger.info("Heap for each waiter: {} bytes", (usedHeap() - heapBefore) / keys);
			logger.info("Unrelated lock while they leave: {}", observe(Duration.ofSeconds(20), health));
			all.join();
			logger.info("{} waiters: {}, health {}", keys, outcomes, health);
			assertThat(outcomes).containsOnlyKeys("TIMED_OUT");
			assertThat(health).containsOnlyKeys("UP");
		}
	}

	private CompletableFuture<Void> waitForAll(int keys, Map<String, Integer> outcomes) {
		return CompletableFuture
			.allOf(IntStream.range(0, keys)
				.mapToObj((id) -> this.locks
					.acquireAsync(LockRequest.of(this.name, id).withWaitTime(Duration.ofSeconds(30)))
					.handle((lease, failure) -> outcomes.merge(outcome(failure), 1, Integer::sum)))
				.toArray(CompletableFuture[]::new));
	}

	private static String outcome(Throwable failure) {
		if (failure instanceof LockNotAcquiredException rejected) {
			return rejected.reason().name();
		}
		return (failure != null) ? failure.getClass().getSimpleName() : "acquired";
	}

	/** Acquires and releases free locks, and records the health four times a second. */
	private String observe(Duration time, Map<String, Integer> health) {
		List<Long> micros = new ArrayList<>();
		long end = System.nanoTime() + time.toNanos();
		long nextCheck = System.nanoTime();
		while (System.nanoTime() - end < 0) {
			long start = System.nanoTime();
			try {
				this.locks.acquire(LockRequest.of("unrelated", start)).close();
			}
			catch (RuntimeException ex) {
				health.merge("unrelated " + outcome(ex), 1, Integer::sum);
			}
			micros.add((System.nanoTime() - start) / 1000);
			if (start - nextCheck > 0) {
				health.merge(this.instance.json("health", "status"), 1, Integer::sum);
				nextCheck = System.nanoTime() + Duration.ofMillis(250).toNanos();
			}
		}
		Collections.sort(micros);
		return "median %d us, p99 %d us, max %d us".formatted(micros.get(micros.size() / 2),
				micros.get(micros.size() * 99 / 100), micros.get(micros.size() - 1));
	}

	@Test
	void waitersOnOneKey() {
		compare("fair", (request) -> request.withFair(true));
		compare("permits", (request) -> request.withPermits(4));
		compare("exclusive", UnaryOperator.identity());
	}

	private void compare(String kind, UnaryOperator<LockRequest> change) {
		serve(change, 5000);
		long[] few = new long[5];
		long[] many = new long[5];
		for (int round = 0; round < few.length; round++) {
			few[round] = serve(change, 1000);
			many[round] = serve(change, 10_000);
		}
		Arrays.sort(few);
		Arrays.sort(many);
		logger.info("{}: 1,000 waiters {} ms, 10,000 waiters {} ms, ratio of the medians {}", kind, few, many,
				"%.1f".formatted((double) many[2] / few[2]));
	}

	/** Returns the milliseconds from the first arrival to the last release. */
	private long serve(UnaryOperator<LockRequest> change, int waiters) {
		LockRequest request = LockRequest.of(this.name, System.nanoTime()).withWaitTime(HOUR);
		Lease blocker = this.instance.hold(request);
		long start = System.nanoTime();
		List<CompletableFuture<Boolean>> callers = IntStream.range(0, waiters)
			.mapToObj((id) -> this.locks.acquireAsync(change.apply(request).withOwner(LockOwner.create("caller")))
				.thenCompose(Lease::releaseAsync))
			.toList();
		blocker.release();
		assertThat(callers).allMatch(CompletableFuture::join);
		return (System.nanoTime() - start) / 1_000_000;
	}

	private static int countInParallel(int from, int to, IntPredicate call) {
		AtomicInteger next = new AtomicInteger(from);
		AtomicInteger count = new AtomicInteger();
		Runnable worker = () -> {
			for (int id = next.getAndIncrement(); id < to; id = next.getAndIncrement()) {
				count.addAndGet(call.test(id) ? 1 : 0);
			}
		};
		CompletableFuture
			.allOf(IntStream.range(0, 64)
				.mapToObj((thread) -> CompletableFuture.runAsync(worker, (task) -> new Thread(task).start()))
				.toArray(CompletableFuture[]::new))
			.join();
		return count.get();
	}

	private static long usedHeap() {
		System.gc();
		return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
	}

}
