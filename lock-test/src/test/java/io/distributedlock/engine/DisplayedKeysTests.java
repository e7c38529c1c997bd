package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.DeadlockDetectedException.Participant;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

/**
 * Tests that messages show names and keys as they were written.
 */
class DisplayedKeysTests {

	private static final String SHOWN = "'库存:sku:1\\n'";

	private final LockRequest request = LockRequest.of("库存", "sku:1\n").withWaitTime(Duration.ZERO);

	@Test
	void exceptionsShowTheKeyAsWritten() {
		LockKey key = this.request.key();
		try (LockEngine engine = LockEngine.builder().store(InMemoryLockServer.create().connect("a")).build()) {
			assertThatException().isThrownBy(() -> LockContext.assertHeld(key)).withMessageContaining(SHOWN);
			assertThatException().isThrownBy(engine.asLock(this.request)::unlock).withMessageContaining(SHOWN);
			Lease lease = engine.acquire(this.request);
			assertThatException().isThrownBy(() -> engine.acquire(this.request.withOwner(LockOwner.create("other"))))
				.withMessageContaining(SHOWN);
			engine.forceRelease(key, null, lease.fencingToken());
			await().until(() -> !lease.isHeld());
			assertThatException().isThrownBy(lease::close).withMessageContaining(SHOWN);
		}
	}

	@Test
	void deadlockShowsKeysAsWrittenAndRetainsTheIdsOfItsParticipants() {
		LockKey key = this.request.key();
		DeadlockDetectedException deadlock = new DeadlockDetectedException(key,
				List.of(new Participant("", "main", key.id(), "not-an-id-%", Duration.ZERO)));
		assertThat(deadlock).hasMessageContainingAll("Lock " + SHOWN, "holds " + SHOWN, "'not-an-id-%'");
		assertThat(deadlock.cycle().get(0).holds()).isEqualTo(key.id());
	}

	@Test
	void idAndToStringStayEncoded() {
		assertThat(this.request.key().id()).isEqualTo("%E5%BA%93%E5%AD%98:sku%3A1%0A");
		assertThat(this.request.key()).hasToString(this.request.key().id());
	}

	@Test
	void textIsDecodedOnceAndControlCharactersAreEscaped() {
		assertThat(LockKey.of("a+b", "%41 \u202e\u2028\u200f\u001b").toDisplayString())
			.isEqualTo("a+b:%41 \\u202e\\u2028\\u200f\\u001b");
	}

	@Test
	void hashedKeyIsShownAsWrittenUnlessItIsVeryLong() {
		assertThat(LockKey.of("库存", "货".repeat(100)).toDisplayString()).isEqualTo("库存:" + "货".repeat(100));
		assertThat(LockKey.of("库存", "货".repeat(600)).toDisplayString()).matches("库存:~[0-9a-f]{64}");
	}

}
