package io.distributedlock.application.lifecycle;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.TestReporter;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestPropertySource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The tests of an application with three contexts. Spring pauses a context when another
 * one is used, and resumes it when it is used again; a lease is open all the while.
 */
@SpringBootTest(classes = PausedContextTests.Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
@TestClassOrder(ClassOrderer.ClassName.class)
@Tag("long")
class PausedContextTests {

	/** Far below the shutdown timeout, for which a context would wait for the lease. */
	private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

	/** Outlasts a full garbage collection while another context starts. */
	private static final Duration TTL = Duration.ofSeconds(15);

	private static @Nullable RedisServerProcess redis;

	private static @Nullable Lease lease;

	/** When the last test ended, and how long it took until a context was made. */
	private static long ended;

	private static Duration pause = Duration.ZERO;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@DynamicPropertySource
	static void redis(DynamicPropertyRegistry registry) {
		// The contexts that are not used any more are paused by now.
		pause = sinceTheLastTest();
		registry.add("spring.data.redis.host", () -> "127.0.0.1");
		registry.add("spring.data.redis.port", () -> redis.port());
	}

	@AfterEach
	void ended() {
		ended = System.nanoTime();
	}

	private static Duration sinceTheLastTest() {
		return (ended != 0) ? Duration.ofNanos(System.nanoTime() - ended) : Duration.ZERO;
	}

	@Nested
	@TestPropertySource(properties = "context=1")
	class Context1 {

		@Test
		void leavesALeaseOpen(@Autowired LockTemplate locks) {
			lease = locks.acquireAsync(LockRequest.of("leader").withTtl(TTL)).join();
			assertThat(lease.isHeld()).isTrue();
		}

	}

	@Nested
	@TestPropertySource(properties = "context=2")
	class Context2 {

		@Test
		void beginsAtOnceAndFindsTheLockTaken(@Autowired LockTemplate locks, TestReporter reporter) {
			reporter.publishEntry("pause", pause.toString());
			assertThat(pause).isLessThan(LONGEST_PAUSE);
			// Only a renewal by the paused context increases the remaining time.
			AtomicReference<Duration> previous = new AtomicReference<>(lease.remaining());
			await().atMost(TTL)
				.until(lease::remaining, (remaining) -> remaining.compareTo(previous.getAndSet(remaining)) > 0);
			assertThat(locks.tryAcquire(LockRequest.of("leader").withWaitTime(Duration.ZERO))).isEmpty();
		}

	}

	@Nested
	@TestPropertySource(properties = "context=3")
	class Context3 {

		@Test
		void beginsAtOnce(TestReporter reporter) {
			reporter.publishEntry("pause", pause.toString());
			assertThat(pause).isLessThan(LONGEST_PAUSE);
		}

	}

	@Nested
	@TestPropertySource(properties = "context=1")
	class Context4IsTheFirstOne {

		@Test
		void goesOnAtOnceAndServesCallers(@Autowired LockTemplate locks, TestReporter reporter) {
			pause = sinceTheLastTest();
			reporter.publishEntry("pause", pause.toString());
			assertThat(pause).isLessThan(LONGEST_PAUSE);
			locks.acquire(LockRequest.of("stock", 42)).close();
			assertThat(lease.isHeld()).isTrue();
			assertThat(lease.release()).isTrue();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfigurationWithoutDatabase
	static class Application {

	}

}
