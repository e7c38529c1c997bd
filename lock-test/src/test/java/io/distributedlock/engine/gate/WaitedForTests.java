package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link Lease#waitedFor()}.
 */
class WaitedForTests extends VirtualTimeFixture {

	static Stream<Named<LockRequest>> kinds() {
		return Stream.of(Named.of("exclusive", stock()), Named.of("fair", stock().withFair(true)),
				Named.of("reader", stock().withMode(LockMode.READ)), Named.of("permit", stock().withPermits(2)));
	}

	static Stream<Named<LockRequest>> exclusiveKinds() {
		return kinds().limit(2);
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void uncontendedAcquisitionNamesNoHolder(LockRequest request) throws Exception {
		assertThat(heldByAnother(this.engine, request).waitedFor()).isNull();
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void everyWaitingCallerNamesTheInstanceFromTheRejection(LockRequest request) throws Exception {
		Lease held = heldByAnother(otherJvm("jvm\n2"), stock());
		Future<Lease> first = waitingThread(this.engine, request);
		Future<Lease> second = waitingThread(this.engine, request);
		held.close();
		assertThat(waitedFor(first)).isEqualTo("jvm\\n2");
		assertThat(waitedFor(second)).isEqualTo("jvm\\n2");
		assertThat(this.faults.count(CommandKind.INSPECT)).isZero();
	}

	@ParameterizedTest
	@MethodSource("exclusiveKinds")
	void everyWaitingCallerNamesTheLocalHolderAtItsArrival(LockRequest request) throws Exception {
		Lease held = heldByAnother(this.engine, request);
		Future<Lease> first = waitingThread(this.engine, request);
		Future<Lease> second = waitingThread(this.engine, request);
		held.close();
		assertThat(waitedFor(first)).isEqualTo(held.owner() + " of this instance");
		assertThat(waitedFor(second)).isEqualTo(held.owner() + " of this instance");
	}

	@Test
	void callerThatArrivedDuringTheRequestOfAnotherNamesThatCaller() throws Exception {
		this.faults.otherwise((kind) -> Fault.delay(Duration.ofMillis(200)));
		Future<Lease> first = waitingThread(this.engine, stock());
		Future<Lease> second = waitingThread(this.engine, stock());
		assertThat(waitedFor(first)).isNull();
		assertThat(waitedFor(second)).isEqualTo(first.get().owner() + " of this instance");
	}

	@Test
	void waitForAKeptKeyNamesNoHolder() throws Exception {
		otherJvm("jvm-2").executeWithoutResult(stock().withKeepFor(SHORT_TTL), Lease::assertHeld);
		assertThat(waitedFor(waitingThread(this.engine, stock()))).isNull();
	}

	private String waitedFor(Future<Lease> caller) throws Exception {
		try (Lease lease = caller.get(10, TimeUnit.SECONDS)) {
			return lease.waitedFor();
		}
	}

}
