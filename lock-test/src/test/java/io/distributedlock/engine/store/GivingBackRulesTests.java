package io.distributedlock.engine.store;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rules E12 and E13 together: what an older question may have left in the store is taken
 * back only when the release of the same attempt has been answered. An abandon that comes
 * first makes the release find nothing, and a lock that was held is reported as lost.
 */
@Tag("E13")
class GivingBackRulesTests extends VirtualTimeFixture {

	private static final Duration TIMEOUT = Duration.ofMillis(600);

	private static final Duration WAIT = Duration.ofSeconds(10);

	private final FaultyLockStore store = this.clock.faulty(this.server.connect("slow"));

	private final LockEngine slow = engine(
			(builder) -> builder.store(this.store.store()).recheck(Duration.ofMillis(50)).commandTimeout(TIMEOUT));

	/**
	 * The lock comes with the release of another caller while the store is asked for it
	 * once more. That question is answered when the lock is on its way back.
	 */
	@Test
	void anOlderQuestionThatIsAnsweredMeanwhileDoesNotMakeTheLockLost() throws Exception {
		LockRequest fair = stock().withFair(true).withWaitTime(WAIT);
		Lease before = heldByAnother(this.slow, fair);
		this.store.next(CommandKind.ACQUIRE_IN_ORDER, Fault.none(), Fault.holdBack());
		Future<Lease> next = waitingThread(this.slow, fair);
		HeldRequest question = heldBack(1);
		before.close();
		Lease lease = next.get(5, TimeUnit.SECONDS);
		this.store.next(CommandKind.RELEASE, Fault.holdBack()).next(CommandKind.RELEASE_IN_ORDER, Fault.holdBack());
		CompletionStage<Boolean> release = lease.releaseAsync();
		HeldRequest giving = heldBack(2);
		question.deliver();
		assertGivenBack(lease, release, giving, this.clock.nanoTime() + Duration.ofMillis(100).toNanos());
	}

	/**
	 * A question whose answer got lost may be executed until its timeout is over. What it
	 * then has done is undone at that moment, which may be that of the release.
	 */
	@ParameterizedTest
	@MethodSource("kinds")
	void aQuestionWithoutAnAnswerDoesNotMakeTheLockLost(LockRequest request, CommandKind question, CommandKind release)
			throws Exception {
		this.store.next(question, Fault.failAfter(new StoreException("The connection was reset", true, true, null)));
		long asked = this.clock.nanoTime();
		Lease lease = heldByAnother(this.slow, request.withWaitTime(WAIT));
		this.store.next(release, Fault.holdBack());
		advanceUntil(() -> this.clock.nanoTime() - asked > TIMEOUT.toNanos() * 2 / 3);
		CompletionStage<Boolean> released = lease.releaseAsync();
		assertGivenBack(lease, released, heldBack(1), asked + TIMEOUT.toNanos() * 4 / 3);
	}

	static List<Arguments> kinds() {
		return List.of(Arguments.argumentSet("plain", stock(), CommandKind.ACQUIRE_OR_ENQUEUE, CommandKind.RELEASE),
				Arguments.argumentSet("kept", stock().withMinHold(Duration.ofSeconds(1)),
						CommandKind.ACQUIRE_OR_ENQUEUE, CommandKind.RELEASE),
				Arguments.argumentSet("strict order", stock().withFair(true), CommandKind.ACQUIRE_IN_ORDER,
						CommandKind.RELEASE),
				Arguments.argumentSet("readers", stock().withMode(LockMode.READ), CommandKind.ACQUIRE_SHARED,
						CommandKind.RELEASE_SHARED),
				Arguments.argumentSet("permits", stock().withPermits(2), CommandKind.ACQUIRE_SHARED,
						CommandKind.RELEASE_SHARED));
	}

	private HeldRequest heldBack(int count) {
		advanceUntil(() -> this.store.heldBack().size() == count);
		return this.store.heldBack().get(count - 1);
	}

	/**
	 * The release arrives at a moment; until then nothing else may end the grant.
	 */
	private void assertGivenBack(Lease lease, CompletionStage<Boolean> release, HeldRequest request, long at)
			throws Exception {
		advanceUntil(() -> this.clock.nanoTime() - at > 0);
		assertThat(request.deliver()).isTrue();
		assertThat(release.toCompletableFuture().get(5, TimeUnit.SECONDS)).isTrue();
		assertThat(lease.state()).isEqualTo(LeaseState.RELEASED);
		advanceUntil(this::storeIsEmpty);
	}

}
