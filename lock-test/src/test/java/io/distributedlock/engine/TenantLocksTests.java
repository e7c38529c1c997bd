package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.MultiLease;
import io.distributedlock.test.InMemoryLockServer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/**
 * Tests for an engine with a {@link LockTenantResolver}.
 */
class TenantLocksTests implements LockTenantResolver {

	private static final LockRequest ORDER = LockRequest.of("order", 42).withWaitTime(Duration.ZERO);

	private static final LockRequest OTHER = LockRequest.of("order", 43).withWaitTime(Duration.ZERO);

	private final List<Thread> reads = new CopyOnWriteArrayList<>();

	private final LockEngine engine = LockEngine.builder()
		.store(InMemoryLockServer.create().connect("a"))
		.tenantResolver(this)
		.build();

	private volatile Supplier<String> tenant = () -> "acme";

	@Override
	public String currentTenant() {
		this.reads.add(Thread.currentThread());
		return this.tenant.get();
	}

	@Override
	public boolean isGlobal(String lockName) {
		return lockName.equals("job");
	}

	@AfterEach
	void close() {
		this.engine.close();
	}

	private boolean isFree(LockRequest request) {
		return this.engine.tryAcquire(request.withOwner(LockOwner.create("other"))).map(Lease::release).isPresent();
	}

	private List<ThrowingCallable> acquisitions() {
		List<LockRequest> both = List.of(ORDER, OTHER);
		return List.of(() -> this.engine.acquire(ORDER).close(),
				() -> this.engine.tryAcquire(ORDER).orElseThrow().close(),
				() -> this.engine.acquireAsync(ORDER).join().close(), () -> this.engine.execute(ORDER, (lease) -> 1),
				() -> this.engine.acquireAll(both).close(), () -> this.engine.acquireAllAsync(both).join().close(),
				() -> this.engine.executeAll(both, (leases) -> 1),
				() -> this.engine.tryAcquireEach(both).forEach((outcome) -> outcome.lease().orElseThrow().close()));
	}

	@Test
	void onlyCallersOfTheSameTenantExcludeEachOther() {
		try (Lease lease = this.engine.acquire(ORDER)) {
			assertThat(lease.key().tenant()).isEqualTo("acme");
			assertThat(isFree(ORDER)).isFalse();
			assertThat(isFree(ORDER.asGlobal())).isTrue();
			this.tenant = () -> "globex";
			assertThat(isFree(ORDER)).isTrue();
			assertThat(isFree(ORDER.forTenant("acme"))).isFalse();
		}
		assertThat(this.engine.statistics()).extracting((statistics) -> statistics.name()).containsExactly("order");
	}

	@Test
	void tenantIsReadOncePerAcquisitionOnTheCallingThread() throws Throwable {
		for (ThrowingCallable acquisition : acquisitions()) {
			this.reads.clear();
			acquisition.call();
			assertThat(this.reads).containsExactly(Thread.currentThread());
		}
	}

	@ParameterizedTest
	@NullAndEmptySource
	@ValueSource(strings = " ")
	void missingTenantIsRejectedAndTheRemedyWorks(String missing) {
		this.tenant = () -> missing;
		for (ThrowingCallable acquisition : acquisitions()) {
			assertThatIllegalStateException().isThrownBy(acquisition)
				.withMessageContainingAll("'order:42' requires a tenant", "LockRequest.asGlobal()");
		}
		assertThatIllegalStateException().isThrownBy(this.engine.asLock(ORDER)::tryLock);
		assertThat(isFree(ORDER.asGlobal())).isTrue();
	}

	@Test
	void failureOfTheResolverNamesTheLock() {
		RuntimeException failure = new UnsupportedOperationException();
		this.tenant = () -> {
			throw failure;
		};
		assertThatIllegalStateException().isThrownBy(() -> this.engine.acquire(ORDER))
			.withMessageContaining("'order:42'")
			.withCause(failure);
	}

	@Test
	void globalNameNeedsNoTenant() {
		assertThat(this.engine.<String, RuntimeException>execute(LockRequest.of("job", 1), (lease) -> lease.key().id()))
			.isEqualTo("job:1");
		assertThat(this.reads).isEmpty();
	}

	@Test
	void globalNameIgnoresAnExplicitTenant() {
		for (String part : List.of("nightly", "@tenant=acme")) {
			LockRequest job = LockRequest.of("job", part).withWaitTime(Duration.ZERO);
			try (Lease lease = this.engine.acquire(job)) {
				assertThat(isFree(job.forTenant("acme"))).isFalse();
				assertThat(this.engine.current(job.forTenant("acme"))).contains(lease);
			}
		}
	}

	@Test
	void lastOfAsGlobalAndForTenantApplies() {
		try (Lease lease = this.engine.acquire(ORDER.asGlobal().forTenant("acme"))) {
			assertThat(lease.key().tenant()).isEqualTo("acme");
			assertThat(isFree(ORDER)).isFalse();
			assertThat(isFree(ORDER.forTenant("acme").asGlobal())).isTrue();
		}
	}

	@Test
	void globalLeaseIsPreferredAmongLeasesThatWereAcquiredTogether() {
		for (LockRequest request : List.of(ORDER, LockRequest.of("order"))) {
			try (MultiLease leases = this.engine.acquireAll(List.of(request, request.asGlobal()))) {
				assertThat(leases.leases()).hasSize(2)
					.allSatisfy((lease) -> assertThat(leases.lease(lease.key())).isSameAs(lease))
					.allSatisfy((lease) -> assertThat(LockContext.current(lease.key())).contains(lease));
			}
		}
	}

	@Test
	void contextFindsTheInnermostOfTheGlobalAndTheScopedLease() {
		for (List<LockRequest> requests : List.of(List.of(ORDER, ORDER.asGlobal()), List.of(ORDER.asGlobal(), ORDER))) {
			try (Lease outer = this.engine.acquire(requests.get(0))) {
				try (Lease inner = this.engine.acquire(requests.get(1)); Lease other = this.engine.acquire(OTHER)) {
					assertThat(LockContext.current(ORDER.key())).contains(inner);
					assertThat(LockContext.current(OTHER.key())).contains(other);
				}
				assertThat(LockContext.current(ORDER.key())).contains(outer);
			}
		}
	}

	@Test
	void lockIsReenteredByItsWrittenKeyAndByTheKeyOfItsLease() {
		try (Lease outer = this.engine.acquire(ORDER);
				Lease written = this.engine.acquire(ORDER);
				Lease scoped = this.engine.acquire(LockRequest.of(outer.key(), LockSettings.NONE))) {
			assertThat(List.of(written.fencingToken(), scoped.fencingToken())).containsOnly(outer.fencingToken());
		}
	}

	@Test
	void lookupsFindTheLeaseOfTheCurrentTenantOnly() {
		try (Lease lease = this.engine.acquire(ORDER)) {
			assertThat(LockContext.current(ORDER.key())).contains(lease);
			assertThat(LockContext.current(lease.key())).contains(lease);
			assertThat(this.engine.current(ORDER)).contains(lease);
			assertThat(this.engine.current(ORDER.asGlobal())).isEmpty();
			this.tenant = () -> "globex";
			assertThat(this.engine.current(ORDER)).isEmpty();
			assertThatIllegalStateException().isThrownBy(() -> LockContext.assertHeld(ORDER.key()));
			this.tenant = () -> null;
			assertThat(LockContext.current(ORDER.key())).contains(lease);
			assertThat(this.engine.current(ORDER)).contains(lease);
		}
		assertThat(this.engine.current(ORDER)).isEmpty();
	}

	@Test
	void lookupAmongSeveralTenantsRequiresOne() {
		this.tenant = () -> null;
		LockKey ofAcme = ORDER.key().forTenant("acme");
		try (MultiLease leases = this.engine
			.acquireAll(List.of(ORDER.forTenant("acme"), ORDER.forTenant("globex"), OTHER.forTenant("acme")))) {
			assertThat(leases.lease(OTHER.key()).key().tenant()).isEqualTo("acme");
			assertThatIllegalStateException().isThrownBy(() -> leases.lease(ORDER.key()))
				.withMessageContaining("forTenant");
			assertThatIllegalStateException().isThrownBy(() -> LockContext.current(ORDER.key()));
			assertThat(LockContext.current(ofAcme)).contains(leases.lease(ofAcme));
		}
	}

	@Test
	void keysAreKeptForTheirTenant() {
		this.engine.executeAll(List.of(ORDER.withKeepFor(Duration.ofMinutes(1)), OTHER), (leases) -> 1);
		assertThat(isFree(ORDER)).isFalse();
		assertThat(isFree(OTHER)).isTrue();
		assertThat(isFree(ORDER.forTenant("globex"))).isTrue();
	}

	@Test
	void oneViewServesAllTenantsAndUnlocksWithoutATenant() {
		this.tenant = () -> null;
		Lock lock = this.engine.asLock(ORDER);
		this.tenant = () -> "acme";
		lock.lock();
		this.tenant = () -> "globex";
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
		lock.lock();
		assertThat(this.engine.held()).hasSize(2);
		lock.unlock();
		assertThat(isFree(ORDER.forTenant("acme"))).isFalse();
		this.tenant = () -> null;
		lock.unlock();
		assertThat(this.engine.held()).isEmpty();
	}

	@Test
	void writerIsDowngraded() {
		ReadWriteLock lock = this.engine.asReadWriteLock(ORDER);
		lock.writeLock().lock();
		lock.readLock().lock();
		lock.writeLock().unlock();
		await().pollInterval(Duration.ofMillis(5)).until(() -> isFree(ORDER.withMode(LockMode.READ)));
		assertThat(isFree(ORDER)).isFalse();
		lock.readLock().unlock();
	}

}
