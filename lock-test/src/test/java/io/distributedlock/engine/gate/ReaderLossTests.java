package io.distributedlock.engine.gate;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.engine.VirtualTimeFixture;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A reader learns of a loss before the next renewal.
 */
class ReaderLossTests extends VirtualTimeFixture {

	@Test
	void forcedReleaseEndsAReadLockImmediately() {
		Lease reader = this.engine.acquire(stock().withMode(LockMode.READ).withTtl(Duration.ofMinutes(1)));
		this.server.connect("operator").forceRelease(key(), reader.fencingToken(), Duration.ofSeconds(1));
		this.clock.sleep(Duration.ofMillis(100));
		assertThat(reader.isHeld()).isFalse();
	}

}
