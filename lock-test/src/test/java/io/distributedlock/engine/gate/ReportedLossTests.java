package io.distributedlock.engine.gate;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LossReason;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.internal.RecordCheckingStore;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A {@link RecordCheckingStore} reports a lost record between two renewals.
 */
class ReportedLossTests extends VirtualTimeFixture {

	private final FaultyLockStore store = this.clock.faulty(this.server.connect("checking"));

	private final List<AttemptId> attempts = new CopyOnWriteArrayList<>();

	private BiConsumer<String, AttemptId> receiver;

	private final LockEngine checking = engine((builder) -> builder.store(checkingStore()));

	private LockStore checkingStore() {
		List<Class<?>> types = new ArrayList<>(List.of(this.store.store().getClass().getInterfaces()));
		types.add(RecordCheckingStore.class);
		return (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(), types.toArray(Class<?>[]::new),
				(proxy, method, arguments) -> invoke(method, arguments));
	}

	@SuppressWarnings("unchecked")
	private Object invoke(Method method, Object[] arguments) throws ReflectiveOperationException {
		if (method.getDeclaringClass() == RecordCheckingStore.class) {
			this.receiver = (BiConsumer<String, AttemptId>) arguments[0];
			return null;
		}
		if (method.getName().startsWith("acquire")) {
			Object command = (arguments[0] instanceof List<?> batch) ? batch.get(0) : arguments[0];
			this.attempts.add((command instanceof SharedAcquireCommand shared) ? shared.attempt()
					: ((AcquireCommand) command).attempt());
		}
		return method.invoke(this.store.store(), arguments);
	}

	private Lease acquire(LockRequest request) {
		return this.checking.acquire(request.withOwner(LockOwner.create("caller")));
	}

	private void reportFirstAttempt() {
		this.receiver.accept(key().id(), this.attempts.get(0));
	}

	@ParameterizedTest
	@EnumSource
	void reportLosesOnlyTheLeaseOfThatRecord(LockKind kind) {
		Lease lost = acquire(kind.of(stock()));
		Lease other = acquire(kind.of(LockRequest.of("stock", 1)));
		CompletableFuture<LockLostException> callback = new CompletableFuture<>();
		lost.onLost(callback::complete);
		reportFirstAttempt();
		assertThat(lost.isHeld()).isFalse();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lost::assertHeld)
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(LossReason.NOT_OWNER));
		advanceUntil(callback::isDone);
		assertThat(lost.release()).isFalse();
		assertThat(other.release()).isTrue();
	}

	@Test
	void reportDoesNotAffectAnotherPermitOfTheKey() {
		Lease lost = acquire(LockKind.PERMIT.of(stock()));
		Lease other = acquire(LockKind.PERMIT.of(stock()));
		reportFirstAttempt();
		assertThat(lost.release()).isFalse();
		assertThat(other.release()).isTrue();
	}

	@Test
	void reportLosesAllReadersThatShareTheRecord() {
		List<Lease> readers = List.of(acquire(LockKind.READ.of(stock())), acquire(LockKind.READ.of(stock())));
		assertThat(this.attempts).hasSize(1);
		reportFirstAttempt();
		assertThat(readers).noneMatch(Lease::release);
	}

	@ParameterizedTest
	@EnumSource
	void lateReportDoesNotAffectTheNextHolder(LockKind kind) {
		acquire(kind.of(stock())).close();
		advanceUntil(this::storeIsEmpty);
		Lease next = acquire(kind.of(stock()));
		reportFirstAttempt();
		assertThat(next.release()).isTrue();
	}

	/** A check finds no record of the holder once the server has kept the key. */
	@ParameterizedTest
	@EnumSource(names = { "EXCLUSIVE", "FAIR", "PERMIT" })
	void reportDuringAReleaseWithAMinimumHoldTimeIsNoLoss(LockKind kind) {
		Lease lease = acquire(kind.of(stock()).withMinHold(Duration.ofMinutes(1)));
		this.store.otherwise((command) -> Fault.delay(Duration.ofMillis(100)));
		CompletableFuture<Boolean> released = lease.releaseAsync().toCompletableFuture();
		reportFirstAttempt();
		advanceUntil(released::isDone);
		assertThat(released).isCompletedWithValue(true);
		this.clock.sleep(Duration.ofSeconds(5));
		assertThat(storeIsEmpty()).isFalse();
	}

}
