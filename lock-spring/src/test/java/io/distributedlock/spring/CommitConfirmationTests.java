package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.ConfirmingStore;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.held.OptionalLock;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.test.InMemoryLockServer;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.reactive.TransactionalOperator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A commit needs the confirmation of a {@link ConfirmingStore} (rule E15).
 */
class CommitConfirmationTests extends TransactionFixture {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final LockStore store = InMemoryLockServer.create().connect("confirming");

	@AutoClose
	private final LockEngine confirming = LockEngine.builder().store(confirmingStore()).build();

	private final Set<AttemptId> confirmed = ConcurrentHashMap.newKeySet();

	private final List<AttemptId> requests = new CopyOnWriteArrayList<>();

	private final SlowTransactions reactive = new SlowTransactions();

	private volatile Consumer<AttemptId> server = this.confirmed::add;

	private LockStore confirmingStore() {
		List<Class<?>> types = new ArrayList<>(List.of(this.store.getClass().getInterfaces()));
		types.add(ConfirmingStore.class);
		return (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(), types.toArray(Class<?>[]::new),
				(_, method, arguments) -> invoke(method, arguments));
	}

	private Object invoke(Method method, Object[] arguments) throws ReflectiveOperationException {
		return switch (method.getName()) {
			case "isConfirmed" -> this.confirmed.contains(arguments[0]);
			case "requestConfirmation" -> {
				this.requests.add((AttemptId) arguments[0]);
				this.server.accept((AttemptId) arguments[0]);
				yield CompletableFuture.completedFuture(true);
			}
			default -> method.invoke(this.store, arguments);
		};
	}

	private void commitWith(String... locks) {
		List<Lease> leases = List.of(locks).stream().map(LockRequest::of).map(this.confirming::acquire).toList();
		try {
			this.manager.commit(begin());
		}
		finally {
			leases.forEach(Lease::release);
		}
	}

	private void lose(String lock) {
		LockKey key = LockKey.of(lock);
		this.confirming.find(key, null)
			.ifPresent((stored) -> this.confirming.forceRelease(key, null, stored.firstToken()));
	}

	@Test
	void onlyACommitWithoutAValidConfirmationAsks() {
		try (Lease _ = this.confirming.acquire(LockRequest.of("stock"))) {
			readOnly().executeWithoutResult((_) -> work());
			assertThat(this.requests).isEmpty();
			this.manager.commit(begin());
			this.manager.commit(begin());
		}
		assertThat(this.requests).hasSize(1);
		assertThat(this.events).containsExactly("work", "commit", "commit", "commit");
	}

	@Test
	void optionalLockNeedsNoConfirmation() {
		try (OptionalLock _ = OptionalLock.acquire(this.confirming, LockRequest.of("cache"))) {
			this.manager.commit(begin());
		}
		assertThat(this.requests).isEmpty();
	}

	@Test
	void lockThatIsLostDuringTheWaitPreventsTheCommit() {
		this.server = (_) -> lose("stock");
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> commitWith("stock"));
		assertThat(this.events).containsExactly("rollback");
	}

	@Test
	void confirmationsThatAreNeverValidTogetherPreventTheCommit() {
		this.server = this::confirmOnly;
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> commitWith("stock", "order"))
			.withMessageContaining("hold fewer locks");
		assertThat(this.requests).hasSize(20);
		assertThat(this.events).containsExactly("rollback");
	}

	@Test
	void storeThatNeverConfirmsARenewedLockPreventsTheCommit() {
		this.server = (_) -> this.confirmed.clear();
		Lease lease = this.confirming.acquire(LockRequest.of("stock").withTtl(Duration.ofSeconds(3)));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.manager.commit(begin()))
			.withMessageContaining("did not confirm the lock in time");
		lease.release();
		assertThat(this.events).containsExactly("rollback");
	}

	@Test
	void earlierInterruptDoesNotPreventTheCommit() {
		this.server = (attempt) -> {
			if (this.requests.size() > 1) {
				this.confirmed.add(attempt);
			}
		};
		try (Lease _ = this.confirming.acquire(LockRequest.of("stock"))) {
			Thread.currentThread().interrupt();
			this.manager.commit(begin());
			assertThat(Thread.interrupted()).isTrue();
		}
		assertThat(this.events).containsExactly("commit");
	}

	@Test
	void interruptDuringTheWaitPreventsTheCommit() {
		Thread caller = Thread.currentThread();
		this.server = (_) -> {
			if (caller.getState() == Thread.State.WAITING && this.events.isEmpty()) {
				caller.interrupt();
			}
		};
		try (Lease _ = this.confirming.acquire(LockRequest.of("stock"))) {
			assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.manager.commit(begin()))
				.withMessageContaining("interrupted");
			assertThat(Thread.interrupted()).isTrue();
		}
		assertThat(this.events).containsExactly("rollback");
	}

	@Test
	void reactiveCommitWaitsForTheConfirmation() {
		this.server = (_) -> this.events.add("request");
		CompletableFuture<?> result = pay();
		LockedProxies.eventually().until(() -> this.requests.size() > 1);
		assertThat(this.reactive.ending).isEmpty();
		this.server = this.confirmed::add;
		assertThat(result).succeedsWithin(TIMEOUT);
		assertThat(this.reactive.ending).containsExactly("commit");
	}

	@Test
	void lockThatIsLostDuringTheWaitPreventsAReactiveCommit() {
		this.server = (_) -> lose("payment");
		assertThat(pay()).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(LockLostException.class);
		LockedProxies.eventually().untilAsserted(() -> assertThat(this.reactive.ending).containsExactly("rollback"));
	}

	@Test
	void confirmationsThatAreNeverValidTogetherPreventAReactiveCommit() {
		this.server = this::confirmOnly;
		this.reactive.firstEnd.complete(null);
		assertThat(payments().transfer().toFuture()).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockStoreException.class);
	}

	private void confirmOnly(AttemptId attempt) {
		this.confirmed.clear();
		this.confirmed.add(attempt);
	}

	private CompletableFuture<?> pay() {
		this.reactive.firstEnd.complete(null);
		return payments().pay(Mono.empty()).toFuture();
	}

	private Payments payments() {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (_) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Payments());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.confirming, () -> settings, (text) -> text,
				() -> false, List::of));
		factory.addAdvice((MethodInterceptor) (call) -> TransactionalOperator.create(this.reactive)
			.transactional((Mono<?>) call.proceed()));
		return (Payments) factory.getProxy();
	}

	static class Payments {

		@DistributedLock(name = "payment")
		public Mono<Void> pay(Mono<Void> work) {
			return work;
		}

		@DistributedLock(name = "source")
		@DistributedLock(name = "target")
		public Mono<Void> transfer() {
			return Mono.empty();
		}

	}

}
