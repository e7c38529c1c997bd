package io.distributedlock.starter.memory;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;

/**
 * The process of {@link SingleInstanceTests}. Each round locks seven new keys, in the
 * ways that leave different traces in the store and the engine.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(SingleInstanceApplication.Rooms.class)
class SingleInstanceApplication {

	private static final Duration PERIOD = Duration.ofMillis(20);

	private final Rooms rooms;

	private final LockTemplate locks;

	private long lastToken;

	SingleInstanceApplication(Rooms rooms, LockTemplate locks) {
		this.rooms = rooms;
		this.locks = locks;
	}

	public static void main(String[] args) throws InterruptedException {
		try (ConfigurableApplicationContext context = SpringApplication.run(SingleInstanceApplication.class, args)) {
			SingleInstanceApplication application = context.getBean(SingleInstanceApplication.class);
			System.out.println("JUnit is present: " + ClassUtils.isPresent("org.junit.jupiter.api.Test", null));
			// The compiler warns of the health types if Jackson is absent.
			Object endpoint = context.getBean("healthEndpoint");
			System.out
				.println("Health: " + new SpelExpressionParser().parseExpression("health().status").getValue(endpoint));
			int rounds = Integer.getInteger("rounds");
			long before = application.heapAfter(IntStream.range(-rounds / 20, 0), application::round);
			long after = application.heapAfter(IntStream.range(0, rounds), application::round);
			System.out.println("Heap growth: " + (after - before) + " bytes");
		}
	}

	private long heapAfter(IntStream ids, IntConsumer round) throws InterruptedException {
		ids.forEach(round);
		// Polling the size of the store would itself remove the expired keys.
		Thread.sleep(PERIOD.multipliedBy(10).toMillis());
		IntStream.range(0, 5000).forEach((call) -> this.rooms.book(0));
		System.gc();
		return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
	}

	private void round(int id) {
		long token = this.rooms.book(id);
		if (token <= this.lastToken) {
			throw new IllegalStateException("Token " + token + " follows " + this.lastToken);
		}
		this.lastToken = token;
		LockRequest payment = LockRequest.of("payment", id).withKeepFor(PERIOD).withWaitTime(Duration.ZERO);
		run(payment);
		this.locks.tryAcquire(payment).ifPresent(Lease::close);
		run(LockRequest.of("page", id).withMode(LockMode.READ));
		run(LockRequest.of("export", id).withPermits(3));
		run(LockRequest.of("message", id).withPermits(3).withMinHold(PERIOD));
		run(LockRequest.of("ticket", id).withFair(true));
		LockRequest price = LockRequest.of("price", id);
		Lease writer = this.locks.acquire(price);
		// Waiting involves another thread, which takes too long for every round.
		CompletableFuture<Lease> reader = (id % 20 != 0) ? null
				: this.locks.acquireAsync(price.withMode(LockMode.READ).withOwner(LockOwner.create("reader")));
		writer.close();
		if (reader != null) {
			reader.join().close();
		}
	}

	private void run(LockRequest request) {
		this.locks.executeWithoutResult(request, Lease::assertHeld);
	}

	static class Rooms {

		@DistributedLock(name = "room", key = "#room")
		public long book(int room) {
			return LockContext.current("room").orElseThrow().fencingToken();
		}

	}

}
