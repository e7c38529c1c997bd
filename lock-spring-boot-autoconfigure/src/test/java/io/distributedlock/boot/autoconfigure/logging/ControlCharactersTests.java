package io.distributedlock.boot.autoconfigure.logging;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.incident.LockIncidentAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests that names of locks, owners and threads cannot add a line to the log.
 */
@ExtendWith(OutputCaptureExtension.class)
class ControlCharactersTests {

	private static final String RAW = "a\nSECOND\u001b[31m";

	@Test
	@Tag("timing")
	void leakLossAndBreachReportsAreEscaped(CapturedOutput output) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, LockLoggingAutoConfiguration.class,
					LockIncidentAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory", "distributed-lock.leak-detection-threshold=50ms")
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				// The first lock initializes Seata, whose log line has a raw thread name.
				locks.acquire(LockRequest.of("first")).release();
				CompletableFuture<Void> done = new CompletableFuture<>();
				Thread holder = new Thread(() -> {
					Lease lease = locks
						.acquire(LockRequest.of(RAW, RAW).withTtl(Duration.ofSeconds(2)).withRenew(false));
					done.join();
					lease.release();
				}, RAW);
				holder.start();
				try {
					await().untilAsserted(
							() -> assertThat(output).contains("Possible leak", "was lost", "Lock-loss report"));
				}
				finally {
					done.complete(null);
					holder.join();
				}
			});
		assertThat(output).contains("a\\nSECOND\\u001b[31m").doesNotContain("\nSECOND", "SECOND\u001b");
	}

}
