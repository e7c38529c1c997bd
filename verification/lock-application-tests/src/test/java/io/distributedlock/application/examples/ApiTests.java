package io.distributedlock.application.examples;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the examples of the page about the API.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class ApiTests {

	@Test
	@Example(page = Page.API, classes = "LostLockListener")
	void listenerBeanReportsLostLock(ExampleProject project, CapturedOutput output) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.command-timeout=10s");
		Lease lease = instance.bean(LockTemplate.class).acquire(LockRequest.of("stock", 42));
		instance.bean(LockInspector.class).forceRelease(lease.key(), null, lease.fencingToken());
		lease.release();
		Awaitility.await().untilAsserted(() -> assertThat(output).contains("Review the changes under stock:42"));
	}

	@Test
	@Example(page = Page.API, classes = "NightlyImport")
	void storeExcludesOtherInstanceWithoutSpringBoot(ExampleProject project) throws Exception {
		Method run = project.load("NightlyImport").getMethod("run", RedisConnectionFactory.class, Runnable.class);
		LockRequest request = LockRequest.of("import").withWaitTime(Duration.ZERO);
		try (RedisServerProcess server = RedisServerProcess.start()) {
			LettuceConnectionFactory redis = new LettuceConnectionFactory("127.0.0.1", server.port());
			RedisLockStore store = RedisLockStore.builder(redis).commandTimeout(Duration.ofSeconds(5)).build();
			try (LockEngine other = LockEngine.builder().store(store).commandTimeout(Duration.ofSeconds(5)).build()) {
				AtomicBoolean excluded = new AtomicBoolean();
				Runnable work = () -> excluded.set(other.tryAcquire(request).isEmpty());
				run.invoke(null, redis, work);
				assertThat(excluded).isTrue();
				assertThat(other.acquire(request.withWaitTime(Duration.ofSeconds(10))).release()).isTrue();
			}
		}
	}

}
