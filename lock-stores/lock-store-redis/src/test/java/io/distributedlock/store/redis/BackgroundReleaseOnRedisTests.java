package io.distributedlock.store.redis;

import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for rule E21 on Redis.
 */
class BackgroundReleaseOnRedisTests {

	private static final LockRequest ORDER = LockRequest.of("order", 1).withWaitTime(Duration.ZERO);

	private static RedisServerProcess redis;

	private final LockEngine engine = engine();

	@BeforeAll
	static void startRedis() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stopRedis() {
		redis.close();
	}

	@AfterEach
	void closeEngine() {
		this.engine.close();
	}

	private static LockEngine engine() {
		return LockEngine.builder()
			.store(RedisLockStore.builder(StoreFixture.lettuceFactory(redis.port())).build())
			.commandTimeout(Duration.ofSeconds(10))
			.defaults(LockSettings.NONE.withTtl(Duration.ofMinutes(5)).withBackgroundRelease(true))
			.build();
	}

	@Test
	void releaseDoesNotWaitForTheServerAndALossIsStillDetected() {
		Lease lease = this.engine.acquire(ORDER);
		redis.command("FLUSHALL");
		redis.freeze();
		try {
			lease.close();
			assertThat(lease.state()).isEqualTo(LeaseState.HELD);
		}
		finally {
			redis.thaw();
		}
		Awaitility.await().until(() -> this.engine.statistics().get(0).lost() == 1);
	}

	@Test
	void sameKeyIsAcquiredAgainWithoutWaitTimeInEveryMode() {
		List<LockRequest> kinds = List.of(ORDER, ORDER.withFair(true), ORDER.withPermits(2),
				ORDER.withMode(LockMode.READ));
		for (LockRequest first : kinds) {
			for (LockRequest second : kinds) {
				assertThat(this.engine.acquire(first).release()).isTrue();
				assertThat(this.engine.acquire(second).release()).isTrue();
			}
		}
	}

	@Test
	void lockIsFreeOnceTheEngineIsClosed() {
		Lease lease = this.engine.acquire(ORDER);
		lease.close();
		this.engine.close();
		assertThat(lease.state()).isEqualTo(LeaseState.RELEASED);
		try (LockEngine other = engine()) {
			assertThat(other.acquire(ORDER).release()).isTrue();
		}
	}

}
