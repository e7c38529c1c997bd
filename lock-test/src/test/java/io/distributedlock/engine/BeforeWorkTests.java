package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * What a thread does between a grant and its work.
 */
class BeforeWorkTests extends EngineFixture {

	private static final LockRequest A = LockRequest.of("account", "a").withWaitTime(Duration.ZERO);

	private static final LockRequest B = LockRequest.of("account", "b").withWaitTime(Duration.ZERO);

	private final List<Lease> prepared = new ArrayList<>();

	private boolean fails;

	private final LockEngine preparing = engine(
			(builder) -> builder.store(this.server.connect("jvm-2")).hook(Hooks.beforeWork(this::prepare)));

	private void prepare(Lease lease) {
		assertThat(lease.isHeld()).isTrue();
		this.prepared.add(lease);
		if (this.fails) {
			throw new IllegalStateException("The database is down.");
		}
	}

	@Test
	void itIsDoneOnceForEachGrantAndNotForNestedLeases() {
		try (Lease outer = this.preparing.acquire(A)) {
			this.preparing.acquire(A).close();
			assertThat(this.prepared).containsExactly(outer);
			this.preparing.acquireAll(List.of(A, B)).close();
			assertThat(this.prepared).hasSize(2).last().extracting(Lease::key).isEqualTo(B.key());
		}
		this.preparing.acquireAll(List.of(A, B)).close();
		this.preparing.tryAcquireEach(List.of(A, B)).forEach((outcome) -> outcome.lease().orElseThrow().close());
		this.preparing.asLock(A).lock();
		this.preparing.asLock(A).unlock();
		assertThat(this.prepared).hasSize(5);
	}

	@Test
	void whoseFailureReachesTheCallerHoldsNothing() {
		this.fails = true;
		assertThatIllegalStateException().isThrownBy(() -> this.preparing.acquire(A)).withMessageContaining("is down");
		assertThatIllegalStateException().isThrownBy(() -> this.preparing.acquireAll(List.of(A, B)));
		assertThatIllegalStateException().isThrownBy(() -> this.preparing.tryAcquireEach(List.of(A, B)));
		assertThat(this.preparing.held()).isEmpty();
	}

}
