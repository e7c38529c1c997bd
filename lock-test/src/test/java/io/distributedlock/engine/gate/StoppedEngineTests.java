package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.settings.HoldTerms;
import io.distributedlock.engine.settings.Profile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for a caller that was admitted just before the engine stopped.
 */
class StoppedEngineTests extends EngineFixture {

	static Stream<LockRequest> requests() {
		return Stream.of(stock(), stock().withMode(LockMode.READ), stock().withFair(true), stock().withPermits(2));
	}

	@ParameterizedTest
	@MethodSource("requests")
	void callerThatReachesItsKeyAfterTheStopIsRejected(LockRequest request) {
		Profile profile = Profile.of(request, request.settings().orElse(this.engine.settings("stock")),
				new HoldTerms.Known());
		Waiter waiter = Waiter.blocking(Thread.currentThread(), LockOwner.create("late"), false, profile, 0, 0, null);
		assertThat(this.engine.stop(Duration.ZERO)).isTrue();
		gates(this.engine).enter(key(), waiter);
		assertThat(waiter.settled()).isTrue();
		assertThat(waiter.failure()).isInstanceOfSatisfying(LockNotAcquiredException.class,
				(ex) -> assertThat(ex.reason()).isEqualTo(Reason.SHUTTING_DOWN));
		assertThat(this.faults.count()).isZero();
		assertThat(gateCount(this.engine)).isZero();
	}

}
