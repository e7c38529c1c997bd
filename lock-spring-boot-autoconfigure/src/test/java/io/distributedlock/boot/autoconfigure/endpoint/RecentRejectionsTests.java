package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.RejectionDescriptor;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import org.junit.jupiter.api.Test;

import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests for {@link RecentRejections}. */
class RecentRejectionsTests {

	@Test
	void endpointAndPageShowSanitizedRejections() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, LocksEndpointAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory", "distributed-lock.wait-time=0s",
					"distributed-lock.command-timeout=3s", EndpointApplication.EXPOSED)
			.withBean(SanitizingFunction.class, () -> SanitizingFunction.sanitizeValue().ifKeyEquals("lock.account"))
			.run((context) -> {
				Instant start = Instant.now().minusMillis(1);
				reject(context.getBean(LockTemplate.class), LockRequest.of("account", "secret"));
				reject(context.getBean(LockTemplate.class), LockRequest.of("order", "<b>"));
				LocksEndpoint endpoint = context.getBean(LocksEndpoint.class);
				assertThat(endpoint.locks(null).rejections()).allSatisfy((rejection) -> {
					assertThat(rejection.rejectedAt()).isBetween(start, Instant.now());
					assertThat(rejection.reason()).isEqualTo(Reason.BUSY);
					assertThat(rejection.holder()).startsWith("first-caller");
				})
					.extracting(RejectionDescriptor::id)
					.containsExactly(LockKey.of("order", "<b>").id(), "account:******");
				assertThat(endpoint.locks(1).rejections()).hasSize(1);
				assertThat(new LocksPage(endpoint.locks(null), endpoint.advice(), endpoint.incidents())
					.render(LookupRequest.NONE, () -> null))
					.contains("Latest rejections: 2", "order:&lt;b&gt;", "BUSY", "first-caller")
					.doesNotContain("secret", "<b>");
			});
	}

	private static void reject(LockTemplate locks, LockRequest request) {
		Lease lease = locks.acquire(request.withOwner(LockOwner.create("first-caller")));
		assertThat(locks.tryAcquire(request)).isEmpty();
		lease.close();
	}

	@Test
	void listIsBoundedAndAHotKeyHasOneEntry() {
		RecentRejections rejections = new RecentRejections();
		for (int i = 0; i < 300; i++) {
			for (LockKey key : List.of(LockKey.of("order", i), LockKey.of("hot"))) {
				rejections.onRefused(key, "memory", new LockNotAcquiredException(key, Reason.BUSY, Duration.ZERO, ""),
						Duration.ZERO);
			}
		}
		assertThat(rejections.newestFirst()).extracting((rejection) -> rejection.key().id())
			.hasSize(100)
			.startsWith("hot", "order:299", "order:298")
			.endsWith("order:201");
	}

}
