package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Rule S5: a call for several locks waits for an overloaded one first.
 */
@Tag("S5")
class OverloadedLockFirstTests extends VirtualTimeFixture {

	private static final LockRequest CART = LockRequest.of("cart");

	private static final LockRequest ORDER = LockRequest.of("order");

	private static final LockRequest USER = LockRequest.of("user");

	private static final Duration BRIEF = Duration.ofMillis(10);

	private final LockEngine other = otherJvm("jvm-2");

	private final Lease hot = this.other.acquireAsync(stock()).join();

	@BeforeEach
	void overload() {
		this.engine.acquireAsync(stock().withWaitTime(BRIEF));
		this.engine.tryAcquire(stock().withWaitTime(BRIEF.multipliedBy(2)));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void waitingCallerHoldsNoOtherLock(boolean async) throws Exception {
		Future<MultiLease> call = start(async);
		assertThat(this.engine.held()).isEmpty();
		this.hot.close();
		assertHoldsAll(call);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void overloadedLockIsReleasedBeforeTheWaitForAnEarlierOne(boolean async) throws Exception {
		Lease order = this.other.acquire(ORDER);
		Future<MultiLease> call = start(async);
		this.hot.close();
		this.other.acquire(stock().withWaitTime(BRIEF)).close();
		assertThat(call).isNotDone();
		order.close();
		assertHoldsAll(call);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failureOfAnEarlierLockLeavesNothing(boolean async) {
		Future<MultiLease> call = start(async);
		this.faults.next(CommandKind.ACQUIRE, Fault.failBefore(new StoreException("Denied.", false, false, null)));
		this.hot.close();
		assertThatException().isThrownBy(call::get).withCauseInstanceOf(LockStoreException.class);
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void contextShowsTheUsualOrder() {
		this.hot.close();
		try (MultiLease leases = this.engine.acquireAll(List.of(CART, stock()))) {
			assertThat(LockContext.leases()).isEqualTo(leases.leases());
		}
	}

	@Test
	void usualOrderReturnsAlthoughOneCallerRetries() {
		for (int i = 0; i < 10; i++) {
			this.engine.tryAcquire(stock().withWaitTime(Duration.ofMillis(100)));
		}
		start(true);
		assertThat(this.engine.held()).hasSize(2);
	}

	@Test
	void longLocalQueueAloneIsNoOverload() {
		for (int i = 0; i < 80; i++) {
			this.engine.acquireAsync(stock().withWaitTime(Duration.ofMinutes(1)));
		}
		this.clock.sleep(Duration.ofSeconds(2));
		start(true);
		assertThat(this.engine.held()).hasSize(2);
	}

	@ParameterizedTest
	@CsvSource({ "2, 10, false", "100, 10, true", "100, 0, false" })
	void reorderingContinuesOnlyIfItCostsLittleAndTheStoreIsDelayed(int holdMillis, int delayMillis,
			boolean continues) {
		for (int i = 0; i < 5; i++) {
			overload();
		}
		this.hot.close();
		for (Duration roundTrip : List.of(BRIEF, BRIEF.plusMillis(delayMillis))) {
			this.faults.otherwise((command) -> Fault.delay(roundTrip));
			MultiLease leases = this.engine.acquireAll(List.of(CART, stock()));
			this.clock.sleep(Duration.ofMillis(holdMillis));
			leases.close();
		}
		this.faults.heal();
		this.other.acquireAsync(stock()).join();
		start(true);
		assertThat(this.engine.held()).hasSize(continues ? 0 : 2);
	}

	private Future<MultiLease> start(boolean async) {
		LockOwner owner = LockOwner.create("buyer");
		List<LockRequest> requests = List.of(CART.withOwner(owner), ORDER.withOwner(owner),
				stock().withMinHold(Duration.ofMinutes(1)).withOwner(owner), USER.withOwner(owner));
		Future<MultiLease> call = async ? this.engine.acquireAllAsync(requests)
				: onThread(() -> this.engine.acquireAll(requests));
		this.clock.sleep(BRIEF);
		return call;
	}

	private static void assertHoldsAll(Future<MultiLease> call) throws Exception {
		assertThat(call.get().leases()).allMatch(Lease::isHeld)
			.map(Lease::key)
			.containsExactly(CART.key(), ORDER.key(), key(), USER.key());
	}

}
