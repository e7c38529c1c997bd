package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.LockRequest;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * What a thread does before it asks for locks.
 */
class BeforeAcquireTests extends EngineFixture {

	private static final LockRequest A = LockRequest.of("account", "a").withWaitTime(Duration.ZERO);

	private static final LockRequest B = LockRequest.of("account", "b").withWaitTime(Duration.ZERO);

	private final List<Thread> prepared = new CopyOnWriteArrayList<>();

	private boolean fails;

	private final FaultyLockStore store = FaultyLockStore.around(this.server.connect("jvm-2"));

	private final LockEngine preparing = engine(
			(builder) -> builder.store(this.store.store()).hook(Hooks.beforeAcquire(this::prepare)));

	private void prepare() {
		this.prepared.add(Thread.currentThread());
		if (this.fails) {
			throw new IllegalStateException("Not now.");
		}
	}

	@Test
	void itIsDoneByTheCallerOnceForAllThatIsAskedForAtOnce() {
		this.preparing.acquire(A).close();
		this.preparing.acquireAsync(A).join().close();
		this.preparing.acquireAll(List.of(A, B)).close();
		this.preparing.acquireAllAsync(List.of(A, B)).join().close();
		this.preparing.tryAcquireEach(List.of(A, B)).forEach((outcome) -> outcome.lease().orElseThrow().close());
		assertThat(this.prepared).hasSize(5).containsOnly(Thread.currentThread());
	}

	@Test
	void whoseFailureReachesTheCallerAsksForNothing() {
		this.fails = true;
		assertThatIllegalStateException().isThrownBy(() -> this.preparing.acquire(A)).withMessage("Not now.");
		assertThatIllegalStateException().isThrownBy(() -> this.preparing.acquireAll(List.of(A, B)));
		assertThat(this.store.count()).isZero();
	}

}
