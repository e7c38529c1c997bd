package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.Waiter;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for the moment in which a caller that wants several locks has got one of them:
 * the next is asked for by the thread that granted it ({@link NextLock}).
 */
class NextLockTests extends EngineFixture {

	private static LockRequest account(String id) {
		return LockRequest.of("account", id).withWaitTime(Duration.ofSeconds(20));
	}

	/** A caller that sleeps until it gets account a. */
	private Thread sleeper(Runnable work) {
		Thread thread = new Thread(work, "sleeper");
		thread.start();
		eventually().until(() -> waiters(this.engine) == 1 && thread.getState() == Thread.State.TIMED_WAITING);
		return thread;
	}

	@Test
	void theGrantingThreadAsksForIt() throws Exception {
		Queue<Thread> askers = new ConcurrentLinkedQueue<>();
		Lease first = this.engine.acquire(account("a"));
		CompletableFuture<Boolean> held = new CompletableFuture<>();
		Thread sleeper = sleeper(() -> {
			try (MultiLease both = this.engine.acquireAll(List.of(account("a"), account("b")))) {
				held.complete(both.isHeld() && both.leases().size() == 2);
			}
		});
		this.faults.otherwise((kind) -> {
			if (kind == CommandKind.ACQUIRE_OR_ENQUEUE) {
				askers.add(Thread.currentThread());
			}
			return Fault.none();
		});
		first.close();
		assertThat(held.get(10, TimeUnit.SECONDS)).isTrue();
		sleeper.join();
		assertThat(askers).containsExactly(Thread.currentThread());
		eventually().until(this::storeIsEmpty);
		eventually().until(() -> gateCount(this.engine) == 0);
	}

	@Test
	void aCallerThatIsInterruptedThereLeavesBothLocks() throws Exception {
		Lease second = heldByAnother(otherJvm("jvm-2"), account("b"));
		Lease first = this.engine.acquire(account("a"));
		CompletableFuture<Reason> reason = new CompletableFuture<>();
		Thread sleeper = sleeper(() -> {
			try {
				this.engine.acquireAll(List.of(account("a"), account("b")));
			}
			catch (LockNotAcquiredException ex) {
				reason.complete(ex.reason());
			}
		});
		first.close();
		// It may sleep still, be on its way, or wait for the next.
		sleeper.interrupt();
		assertThat(reason.get(10, TimeUnit.SECONDS)).isEqualTo(Reason.INTERRUPTED);
		assertThat(this.engine.held()).isEmpty();
		second.release();
		eventually().until(this::storeIsEmpty);
		eventually().until(() -> gateCount(this.engine) == 0);
	}

	@Test
	void aCallerThatMayNotHaveItIsToldByItsOwnThread() throws Exception {
		Lease first = this.engine.acquire(account("a"));
		CompletableFuture<Throwable> failure = new CompletableFuture<>();
		Thread sleeper = sleeper(() -> {
			try (Lease read = this.engine.acquire(account("b").withMode(LockMode.READ))) {
				assertThat(read.isHeld()).isTrue();
				this.engine.acquireAll(List.of(account("a"), account("b")));
			}
			catch (RuntimeException ex) {
				failure.complete(ex);
			}
		});
		first.close();
		assertThatIllegalStateException().isThrownBy(() -> {
			throw failure.get(10, TimeUnit.SECONDS);
		}).withMessageContaining("account:b");
		sleeper.join();
		eventually().until(this::storeIsEmpty);
	}

	@Test
	void oneThatComesMeanwhileDoesNotOvertakeACallerThatAsksForMore() throws Exception {
		Lease second = heldByAnother(otherJvm("jvm-2"), account("b"));
		Lease first = this.engine.acquire(account("a"));
		CompletableFuture<Boolean> held = new CompletableFuture<>();
		sleeper(() -> {
			try (MultiLease both = this.engine.acquireAll(List.of(account("a"), account("b")))) {
				held.complete(both.isHeld());
			}
		});
		first.close();
		Future<Lease> late = onThread(() -> this.engine.acquire(account("a")));
		eventually().until(() -> waiters(this.engine) == 2);
		second.release();
		assertThat(held.get(10, TimeUnit.SECONDS)).isTrue();
		onThread(late::get).get(10, TimeUnit.SECONDS).release();
		eventually().until(this::storeIsEmpty);
	}

	private static Waiter waiter(Profile profile) {
		return Waiter.blocking(Thread.currentThread(), LockOwner.create("waiter"), false, profile, 0, 0, null);
	}

	@Test
	@Tag("gate")
	void whoLeavesWhileItIsPutBackInLineDoesLeave() throws Exception {
		LeaseHandle lease = (LeaseHandle) this.engine.acquire(stock());
		LeaseHandle another = (LeaseHandle) this.engine.acquire(stock());
		Profile profile = new Profile(lease.hold().terms(), 1, false, false, 1, false);
		Profile fair = new Profile(lease.hold().terms(), TimeUnit.MINUTES.toNanos(1), false, true, 1, false);
		KeyGate gate = gates(this.engine).enter(LockKey.of("other"), waiter(fair));
		for (int i = 0; i < 2_000; i++) {
			Waiter waiter = waiter(profile);
			waiter.grant(another);
			Target target = new Target(gates(this.engine), stock(), profile);
			NextLock.Entered entered = new NextLock.Entered(target, waiter, gate);
			Future<?> leaving = onThread(() -> {
				entered.leave();
				return null;
			});
			while (!leaving.isDone()) {
				if (waiter.putBack()) {
					waiter.grant(another);
				}
			}
			leaving.get(10, TimeUnit.SECONDS);
			assertThat(waiter.state()).isIn(Waiter.State.TAKEN, Waiter.State.CANCELLED);
		}
		assertThat(lease.isHeld()).isTrue();
	}

}
