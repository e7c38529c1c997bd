package io.distributedlock.spring.transaction;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the scope of a call in an application without Spring's transaction support.
 */
class CallScopeTests {

	@Test
	void keyIsKeptAfterASuccessfulCall() {
		try (LockEngine engine = LockEngine.builder().store(InMemoryLockServer.create().connect("shop")).build()) {
			LockRequest request = LockRequest.of("payment").withKeepFor(Duration.ofHours(1));
			CallScope scope = new CallScope(new BlockingCall("pay()", null, null, engine, List.of(request),
					List.of(request), (name) -> LockSettings.NONE));
			scope.run(new HeldLocks.One(engine.acquire(request)), () -> "paid");
			assertThat(engine.held()).isEmpty();
			assertThat(engine.find(request.key(), null)).isPresent();
		}
	}

}
