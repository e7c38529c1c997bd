package io.distributedlock.engine;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

import io.distributedlock.DetachedLock;
import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.DetachedLockStore;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.HeldRequest;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests for {@link DetachedLocks} on the in-memory store.
 */
class DetachedLocksTests extends ManualClockFixture {

	private static final LockRequest DOCUMENT = LockRequest.of("document").withTtl(TTL);

	private static final StoreException NO_REPLY = new StoreException("No reply", true, true, null);

	private DetachedLocks a;

	private DetachedLocks b;

	@Override
	protected LockEngine.Builder customizeLocal(LockEngine.Builder builder) {
		return builder.policies((name) -> new LockPolicy(null, "local".equals(name) ? OnOutage.LOCAL : OnOutage.FAIL))
			.locks(Map.of("fair", LockSettings.NONE.withFair(true), "pool", LockSettings.NONE.withPermits(3)));
	}

	@BeforeEach
	void createLocks() {
		this.a = this.local.detachedLocks();
		this.b = this.remote.detachedLocks();
	}

	@Test
	void lockIsNotTrackedAndSurvivesItsInstance() {
		DetachedLock lock = this.a.acquire(DOCUMENT);
		assertThat(lock.remaining()).isBetween(TTL.minusSeconds(10), TTL);
		assertThat(this.local.held()).isEmpty();
		assertThat(LockContext.owner().leases()).noneMatch((lease) -> lease.key().equals(DOCUMENT.key()));
		assertThat(this.local.stop(TIMEOUT)).isTrue();
		assertNotAcquired(DOCUMENT, Reason.SHUTTING_DOWN);
		assertThat(this.a.check(DOCUMENT, lock.token())).contains(lock);
		this.local.close();
		assertThat(isFree("document")).isFalse();
		assertThat(this.b.renew(DOCUMENT, lock.token())).contains(lock);
		assertThat(this.b.release(DOCUMENT, lock.token())).isTrue();
		assertRejected(lock.token());
		assertThat(isFree("document")).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "document", "fair" })
	void releaseWakesWaitingCallerOfTheAcquiringInstance(String name) throws Exception {
		LockRequest request = LockRequest.of(name);
		DetachedLock lock = this.a.acquire(request);
		Future<Lease> waiting = this.local.acquireAsync(request(name));
		eventually().until(() -> !this.local.find(request.key(), null).orElseThrow().queue().isEmpty());
		assertThat(waiting).isNotDone();
		assertThat(this.b.release(request, lock.token())).isTrue();
		assertNotAcquired(request, Reason.BUSY);
		try (Lease lease = waiting.get()) {
			assertThat(lease.fencingToken()).isGreaterThan(lock.fencingToken());
		}
	}

	@Test
	void acquisitionWaitsForABackgroundReleaseOfTheSameInstance() throws Exception {
		this.store.next(CommandKind.RELEASE, Fault.holdBack());
		this.local.acquire(LockRequest.of(DOCUMENT.key(), LockSettings.NONE.withBackgroundRelease(true))).close();
		FutureTask<DetachedLock> acquisition = new FutureTask<>(() -> this.a.acquire(DOCUMENT));
		Thread caller = new Thread(acquisition);
		caller.start();
		eventually().until(() -> acquisition.isDone() || caller.getState() == Thread.State.WAITING);
		heldRequest(0).deliver();
		assertThat(this.b.check(DOCUMENT, acquisition.get().token())).isPresent();
	}

	@Test
	void checkDoesNotRenewAndRenewalDoesNotRevive() {
		String token = this.a.acquire(DOCUMENT).token();
		this.storeClock.advance(TTL.minusSeconds(1));
		assertThat(this.b.check(DOCUMENT, token).orElseThrow().remaining()).isLessThan(Duration.ofSeconds(1));
		this.storeClock.advance(Duration.ofSeconds(2));
		assertRejected(token);
		assertThat(isFree("document")).isTrue();
	}

	@Test
	void wrongTokensChangeNothing() {
		String token = this.a.acquire(DOCUMENT).token();
		this.storeClock.advance(Duration.ofMinutes(1));
		DetachedLock before = this.a.check(DOCUMENT, token).orElseThrow();
		String attempt = DetachedToken.parse(token).orElseThrow().attempt().toString();
		String otherTtl = token.substring(0, 7) + "B" + token.substring(8);
		Stream.of(null, "", attempt, otherTtl, this.a.acquire(LockRequest.of("other")).token())
			.forEach(this::assertRejected);
		assertThat(this.a.check(DOCUMENT, token)).contains(before);
		assertThat(before.toString()).doesNotContain(token);
	}

	@Test
	void delayedRenewalWithAnotherTtlDoesNotShortenTheLock() throws Exception {
		String token = this.a.acquire(DOCUMENT).token();
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		Future<?> delayed = onThread(() -> this.a.renew(DOCUMENT.withTtl(Duration.ofSeconds(1)), token));
		HeldRequest renewal = heldRequest(0);
		this.storeClock.advance(Duration.ofMinutes(5));
		Duration promised = this.b.renew(DOCUMENT, token).orElseThrow().remaining();
		assertThat(promised).isGreaterThan(Duration.ofMinutes(9));
		renewal.deliver();
		delayed.get();
		this.storeClock.advance(promised);
		assertThat(isFree("document")).isFalse();
	}

	@Test
	void outageIsNeitherLossNorReasonForLocalLock() {
		LockRequest request = LockRequest.of("local");
		String token = this.a.acquire(request).token();
		this.store.otherwise((kind) -> outage());
		Stream<ThrowingCallable> calls = Stream.of(() -> this.a.renew(request, token),
				() -> this.a.check(request, token), () -> this.a.release(request, token),
				() -> this.a.acquire(request));
		calls.forEach((call) -> assertThatExceptionOfType(LockStoreException.class).isThrownBy(call)
			.withMessageContaining("Lock 'local'")
			.withMessageNotContaining(token));
		this.store.heal();
		assertNotAcquired(request, Reason.BUSY);
		assertThat(this.a.release(request, token)).isTrue();
		assertThat(this.local.statistics()).singleElement()
			.extracting("acquired", "refused", "failed", "lost")
			.containsExactly(1L, 1L, 1L, 0L);
	}

	@Test
	void failedPartOfRenewalBatchIsAnOutage() {
		DetachedLocks locks = locksOn(DetachedLockStore.class, "renew",
				CompletableFuture.completedFuture(List.of(new RenewReply.Failed(NO_REPLY))));
		String token = locks.acquire(DOCUMENT).token();
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> locks.renew(DOCUMENT, token));
	}

	@Test
	void unansweredAcquisitionIsRemoved() {
		this.store.next(CommandKind.ACQUIRE, Fault.failAfter(NO_REPLY)).next(CommandKind.ABANDON, outage());
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.a.acquire(DOCUMENT));
		eventually().until(() -> isFree("document"));
	}

	@Test
	void unansweredAcquisitionIsRemovedAgainAfterItsTimeout() {
		DetachedLocks locks = locksOn(DetachedLockStore.class, "acquire", CompletableFuture.failedFuture(NO_REPLY));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> locks.acquire(DOCUMENT));
		eventually().until(() -> this.store.count(CommandKind.ABANDON) == 2);
	}

	@Test
	void replyAfterTheTtlIsNotAnAcquisition() {
		this.store.otherwise((kind) -> {
			this.engineClock.advance((kind != CommandKind.ACQUIRE) ? Duration.ZERO : TTL);
			return Fault.none();
		});
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.a.acquire(DOCUMENT));
		eventually().until(() -> isFree("document"));
	}

	@Test
	void tokenIsValidOnlyForItsTenant() {
		DetachedLocks locks = engine((builder) -> builder.store(this.server.connect("tenants"))
			.commandTimeout(TIMEOUT)
			.tenantResolver(() -> "acme")).detachedLocks();
		String token = locks.acquire(DOCUMENT).token();
		locks.acquire(DOCUMENT.forTenant("other"));
		assertThat(locks.release(DOCUMENT.forTenant("other"), token)).isFalse();
		assertThat(locks.release(DOCUMENT.forTenant("acme"), token)).isTrue();
	}

	@Test
	void unsupportedSettingsAreRejected() {
		for (LockRequest request : List.of(LockRequest.of("pool"), DOCUMENT.withMode(LockMode.READ),
				DOCUMENT.withWaitTime(TTL), DOCUMENT.withRenew(true), DOCUMENT.withMinHold(TTL),
				DOCUMENT.withMaxHold(TTL), DOCUMENT.withKeepFor(TTL), DOCUMENT.withOwner(LockOwner.create("user")))) {
			assertThatIllegalArgumentException().isThrownBy(() -> this.a.acquire(request))
				.withMessageContaining("a detached lock does not support");
		}
	}

	@Test
	void storeWithoutTheCapabilityIsRejected() {
		DetachedLocks locks = locksOn(LockStore.class, "name", "sessions");
		assertThatIllegalArgumentException().isThrownBy(() -> locks.acquire(DOCUMENT))
			.withMessageContaining("'sessions' does not support detached locks");
		assertThatIllegalArgumentException().isThrownBy(() -> locks.release(DOCUMENT, "token"));
	}

	private DetachedLocks locksOn(Class<?> capability, String replaced, Object result) {
		LockStore limited = (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { capability }, (proxy, method, arguments) -> method.getName().equals(replaced) ? result
						: method.invoke(this.store.store(), arguments));
		return engine((builder) -> builder.store(limited).ticker(this.engineClock)).detachedLocks();
	}

	private void assertNotAcquired(LockRequest request, Reason reason) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.a.acquire(request))
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(reason));
	}

	private void assertRejected(String token) {
		assertThat(this.b.renew(DOCUMENT, token)).isEmpty();
		assertThat(this.b.check(DOCUMENT, token)).isEmpty();
		assertThat(this.b.release(DOCUMENT, token)).isFalse();
	}

}
