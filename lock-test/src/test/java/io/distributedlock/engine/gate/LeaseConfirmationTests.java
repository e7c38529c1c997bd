package io.distributedlock.engine.gate;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.hook.EngineLease;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.ConfirmingStore;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A lease waits for the confirmation of a {@link ConfirmingStore} (rule E15).
 */
class LeaseConfirmationTests extends VirtualTimeFixture {

	private static final Duration LEASE_TTL = Duration.ofSeconds(3);

	private static final Duration POLL = Duration.ofNanos(LeaseConfirmation.POLL_INTERVAL);

	private final FaultyLockStore faulty = this.clock.faulty(this.server.connect("confirming"));

	private final LockStore store = this.faulty.store();

	private final List<CompletableFuture<Boolean>> requests = new CopyOnWriteArrayList<>();

	private final LockEngine confirming = engine((builder) -> builder.store(confirmingStore())
		.policies((name) -> name.equals("local") ? new LockPolicy(null, OnOutage.LOCAL) : LockPolicy.DEFAULT));

	private volatile boolean confirmed;

	private volatile boolean failing;

	private LockStore confirmingStore() {
		List<Class<?>> types = new ArrayList<>(List.of(this.store.getClass().getInterfaces()));
		types.add(ConfirmingStore.class);
		return (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(), types.toArray(Class<?>[]::new),
				(_, method, arguments) -> invoke(method, arguments));
	}

	private Object invoke(Method method, Object[] arguments) throws ReflectiveOperationException {
		return switch (method.getName()) {
			case "isConfirmed" -> this.confirmed;
			case "requestConfirmation" -> {
				this.requests.add(this.failing ? CompletableFuture.failedFuture(new IllegalStateException())
						: new CompletableFuture<>());
				yield this.requests.getLast();
			}
			default -> method.invoke(this.store, arguments);
		};
	}

	private Lease acquire(LockRequest request) {
		return this.confirming.acquire(request.withTtl(LEASE_TTL).withOwner(LockOwner.create("caller")));
	}

	private static EngineLease hook(Lease lease) {
		return (EngineLease) lease;
	}

	@ParameterizedTest
	@EnumSource
	void replyEndsTheWaitImmediately(LockKind kind) {
		try (Lease lease = acquire(kind.of(stock()))) {
			assertThat(hook(lease).needsConfirmation()).isTrue();
			CompletableFuture<?> result = hook(lease).confirm();
			this.clock.sleep(POLL.multipliedBy(10));
			assertThat(result).isNotDone();
			assertThat(this.requests).hasSize(1);
			this.confirmed = true;
			this.requests.getFirst().complete(true);
			assertThat(result).isCompleted();
			assertThat(hook(lease).needsConfirmation()).isFalse();
		}
	}

	@Test
	void confirmationFromAnotherCommandEndsTheWaitAlthoughTheRequestHangs() {
		try (Lease lease = acquire(stock())) {
			CompletableFuture<?> result = hook(lease).confirm();
			this.confirmed = true;
			this.clock.sleep(POLL.multipliedBy(2));
			assertThat(result).isCompleted();
		}
	}

	@Test
	void confirmedLeaseSendsNoRequest() {
		this.confirmed = true;
		try (Lease lease = acquire(stock())) {
			assertThat(hook(lease).confirm()).isCompleted();
			assertThat(this.requests).isEmpty();
		}
	}

	@Test
	void leaseOfAnotherStoreNeedsNoConfirmation() {
		LockEngine other = engine((builder) -> builder.store(this.server.connect("plain")));
		try (Lease lease = other.acquire(stock())) {
			assertThat(hook(lease).needsConfirmation()).isFalse();
		}
	}

	@Test
	void localLeaseNeedsNoConfirmation() {
		this.faulty.otherwise((_) -> Fault.failBefore(StoreFailures.notExecutedRetryable("The store is down.", null)));
		try (Lease lease = acquire(LockRequest.of("local"))) {
			assertThat(lease.isDegraded()).isTrue();
			assertThat(hook(lease).needsConfirmation()).isFalse();
		}
	}

	@Test
	void waitEndsWhenTheLeaseExpires() {
		Lease lease = acquire(stock().withRenew(false));
		CompletableFuture<?> result = hook(lease).confirm();
		advanceUntil(result::isDone);
		assertThat(result).isCompleted();
		assertThat(lease.state()).isEqualTo(LeaseState.LOST);
		assertThat(lease.release()).isFalse();
	}

	@Test
	void renewedLeaseThatIsNeverConfirmedFailsAfterOneTtlAndALimitedNumberOfRequests() {
		this.failing = true;
		try (Lease lease = acquire(stock())) {
			long start = this.clock.nanoTime();
			CompletableFuture<?> result = hook(lease).confirm();
			advanceUntil(result::isDone);
			assertThat(since(start)).isBetween(LEASE_TTL, LEASE_TTL.plus(POLL));
			assertThat(result.exceptionNow()).isInstanceOf(LockStoreException.class)
				.hasMessageContaining("did not confirm the lock in time");
			assertThat(this.requests).hasSize((int) LEASE_TTL.dividedBy(POLL));
		}
	}

	@Test
	void waitEndsWhenTheEngineIsClosed() {
		CompletableFuture<?> result = hook(acquire(stock())).confirm();
		this.confirming.stop(Duration.ZERO);
		this.confirming.close();
		assertThat(result).isDone();
	}

}
