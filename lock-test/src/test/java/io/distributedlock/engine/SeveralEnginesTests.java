package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.InMemoryLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Two servers with a lock of the same key, used by the same thread: by two engines whose
 * stores have the same name, or by one engine with two stores. They are two locks.
 */
@Tag("E11")
class SeveralEnginesTests extends EngineFixture {

	private static final LockRequest ONCE = stock().withWaitTime(Duration.ZERO);

	private final InMemoryLockServer secondServer = InMemoryLockServer.builder().build();

	private final LockEngine second = engine((builder) -> builder.store(this.secondServer.connect("jvm-1")));

	private boolean isFree(LockEngine engine) throws Exception {
		return onThread(() -> engine.tryAcquire(ONCE).map(Lease::release).orElse(false)).get();
	}

	@Test
	void unlockFreesTheLockOfItsOwnEngine() throws Exception {
		Lock first = this.engine.asLock(stock());
		Lock other = this.second.asLock(stock());
		first.lock();
		other.lock();
		first.unlock();
		assertThat(isFree(this.engine)).isTrue();
		assertThat(isFree(this.second)).isFalse();
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(first::unlock);
		other.unlock();
		assertThat(isFree(this.second)).isTrue();
	}

	@Test
	void readersAndWritersUnlockWhatIsOfTheirEngine() {
		ReadWriteLock first = this.engine.asReadWriteLock(stock());
		ReadWriteLock other = this.second.asReadWriteLock(stock());
		first.readLock().lock();
		other.writeLock().lock();
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(first.writeLock()::unlock);
		first.readLock().unlock();
		other.writeLock().unlock();
		assertThat(LockContext.leases()).isEmpty();
	}

	@Test
	void theSecondEngineAsksItsOwnServerAndKnowsItsOwnLease() {
		try (Lease first = this.engine.acquire(stock())) {
			assertThat(this.second.current(stock())).isEmpty();
			try (Lease other = this.second.acquire(stock())) {
				assertThat(this.secondServer.size()).isOne();
				assertThat(this.engine.current(stock())).contains(first);
				assertThat(this.second.current(stock())).contains(other);
				assertThat(LockContext.leases()).containsExactly(first, other);
				assertThat(LockContext.current("stock")).as("the innermost, of whatever engine").contains(other);
				assertThat(LockContext.current(key())).contains(other);
			}
			assertThat(LockContext.current("stock")).contains(first);
		}
	}

	@Test
	void anEngineThatShutsDownAdmitsNobodyForTheLeaseOfAnotherOne() {
		try (Lease held = this.engine.acquire(stock())) {
			this.second.stop(Duration.ZERO);
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.second.acquire(stock()))
				.withMessageContaining("shutting down");
			assertThat(held.isHeld()).isTrue();
		}
	}

	@Test
	void aLossInOneEngineIsNoneInTheOther() {
		Lease lost = this.engine.acquire(stock());
		otherJvm("operator").forceRelease(key(), null, lost.fencingToken());
		eventually().until(() -> !lost.isHeld());
		this.second.acquire(stock()).close();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(stock()));
		lost.release();
	}

	@Test
	void twoStoresOfOneEngineHaveTwoLocksOfTheSameKey() {
		InMemoryLockServer named = InMemoryLockServer.builder().storeName("other").build();
		InMemoryLockStore main = this.server.connect("both");
		LockEngine both = engine((builder) -> builder.store(main).store(named.connect("both")));
		LockRequest there = stock().withStore("other");
		Lock first = both.asLock(stock());
		Lock other = both.asLock(there);
		first.lock();
		assertThat(both.current(there)).isEmpty();
		other.lock();
		assertThat(both.held()).hasSize(2);
		first.unlock();
		assertThat(both.held()).singleElement().satisfies((held) -> assertThat(held.store()).isEqualTo("other"));
		assertThat(both.current(stock())).isEmpty();
		other.unlock();
		both.executeAll(List.of(stock(), there.withKeepFor(Duration.ofSeconds(30))), MultiLease::isHeld);
		assertThat(both.tryAcquire(ONCE)).as("was not to be kept").isPresent();
		assertThat(both.tryAcquire(there.withWaitTime(Duration.ZERO))).isEmpty();
	}

}
