package io.distributedlock.boot.autoconfigure.memory;

import java.time.Duration;

import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that a Spring test can reset the in-memory store, advance its clock and share it.
 */
@Tag("all")
@Timeout(60)
class MemoryStoreInTestsTests {

	private static final LockRequest PAYMENT = LockRequest.of("payment", "42")
		.withWaitTime(Duration.ZERO)
		.withKeepFor(Duration.ofMinutes(5));

	private final ManualTicker clock = new ManualTicker();

	private final ApplicationContextRunner runner = new ApplicationContextRunner().withConfiguration(
			AutoConfigurations.of(DistributedLockAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class));

	private final ApplicationContextRunner memory = this.runner.withPropertyValues("distributed-lock.store=memory");

	private final ApplicationContextRunner withClock = this.memory.withBean(ManualTicker.class, () -> this.clock);

	@Test
	@Tag("gate")
	void keptKeyExpiresWhenTheClockIsAdvanced() {
		this.withClock.run((context) -> {
			pay(context);
			this.clock.advance(Duration.ofMinutes(4));
			assertRejected(context);
			this.clock.advance(Duration.ofMinutes(1));
			pay(context);
		});
	}

	@Test
	void leasesAndDetachedLocksExpireWhenTheClockIsAdvanced() {
		this.withClock.run((context) -> {
			LockRequest seat = LockRequest.of("seat", "A1").withTtl(Duration.ofMinutes(10));
			DetachedLocks detached = context.getBean(DetachedLocks.class);
			String token = detached.acquire(seat).token();
			Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "42"));
			this.clock.advance(Duration.ofMinutes(11));
			assertThat(detached.check(seat, token)).isEmpty();
			assertThat(lease.release()).isFalse();
		});
	}

	@Test
	void waitingCallerTimesOutWithoutAnAdvanceOfTheClock() {
		this.withClock.run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest stock = LockRequest.of("stock", "42").withWaitTime(Duration.ofMillis(100));
			try (Lease other = locks.acquire(stock.withOwner(LockOwner.create("other buyer")))) {
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> locks.acquire(stock));
				other.assertHeld();
			}
		});
	}

	@Test
	void contextsThatShareTheServerShareItsLocksItsClockAndItsReset() {
		this.withClock.run((first) -> {
			InMemoryLockServer server = first.getBean(InMemoryLockServer.class);
			this.memory.withBean(InMemoryLockServer.class, () -> server).run((second) -> {
				pay(first);
				assertRejected(second);
				server.reset();
				pay(second);
				assertRejected(first);
				this.clock.advance(Duration.ofMinutes(5));
				pay(second);
				server.reset();
				pay(second);
			});
		});
	}

	@Test
	void clockThatTheServerDoesNotUseIsRejected() {
		this.withClock.withBean(InMemoryLockServer.class, InMemoryLockServer::create)
			.run((context) -> assertThatException().isThrownBy(() -> pay(context))
				.withStackTraceContaining("Pass the ManualTicker to InMemoryLockServer.builder().ticker"));
		this.withClock.withBean(InMemoryLockServer.class, () -> InMemoryLockServer.builder().ticker(this.clock).build())
			.run(MemoryStoreInTestsTests::pay);
	}

	@Test
	void clockIsRejectedWithAnotherStore() {
		this.runner.withBean(ManualTicker.class)
			.withBean(LockStore.class, () -> InMemoryLockServer.builder().storeName("other").build().connect("test"))
			.run((context) -> assertThatException().isThrownBy(() -> pay(context))
				.withStackTraceContaining("Set distributed-lock.store=memory, or remove the bean."));
	}

	private static void pay(ApplicationContext context) {
		context.getBean(LockTemplate.class).executeWithoutResult(PAYMENT, Lease::assertHeld);
	}

	private static void assertRejected(ApplicationContext context) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> pay(context));
	}

}
