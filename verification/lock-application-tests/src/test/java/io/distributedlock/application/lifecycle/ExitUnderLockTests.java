package io.distributedlock.application.lifecycle;

import java.io.BufferedReader;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.ChildJvm;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application that ends from within a locked method ends at once, and leaves the lock
 * to others.
 */
@Tag("all")
class ExitUnderLockTests {

	private static final Duration SOON = Duration.ofSeconds(5);

	private static RedisServerProcess redis;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "exits", "exits in a method that returns a future", "closes", "forgets" })
	void endsAtOnceAndLeavesTheKeyFree(String how) throws Exception {
		run(how);
		assertThat(isFree("batch", Duration.ZERO)).isTrue();
	}

	@Test
	void whatWasNotDoneCanBeTriedAgainSoonAfterACrashAndWhatWasDoneCannot() throws Exception {
		run("dies");
		assertThat(isFree("payment", SOON)).isTrue();
		run("pays");
		assertThat(isFree("payment", SOON)).isFalse();
	}

	/** Runs an application until its end, which has to come soon after its last work. */
	private static void run(String how) throws Exception {
		Process process = ChildJvm
			.of(EndingApplication.class, how, "--distributed-lock.locks.payment.ttl=2s",
					"--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + redis.port(),
					"--spring.main.banner-mode=off")
			.redirectError(ProcessBuilder.Redirect.INHERIT)
			.start();
		try (BufferedReader output = process.inputReader()) {
			assertThat(output.lines().anyMatch(EndingApplication.ENDING::equals)).isTrue();
			long start = System.nanoTime();
			assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(SOON);
			assertThat(process.exitValue()).isZero();
		}
		finally {
			process.destroyForcibly().waitFor();
		}
	}

	private static boolean isFree(String name, Duration within) {
		LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", redis.port());
		connections.afterPropertiesSet();
		try (LockEngine locks = LockEngine.builder().store(RedisLockStore.builder(connections).build()).build()) {
			return locks.tryAcquire(LockRequest.of(name).withWaitTime(within)).map(Lease::release).orElse(false);
		}
		finally {
			connections.destroy();
		}
	}

}
