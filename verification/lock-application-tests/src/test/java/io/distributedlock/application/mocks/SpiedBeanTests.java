package io.distributedlock.application.mocks;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.anyString;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

/**
 * A test that spies on a bean with annotated methods, and on the {@link LockTemplate}.
 */
@SpringBootTest(classes = Shop.Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
		properties = { "distributed-lock.store=memory", "distributed-lock.locks.stock.wait-time=0s" })
@Tag("all")
class SpiedBeanTests {

	@MockitoSpyBean
	private Shop shop;

	@MockitoSpyBean
	private LockTemplate locks;

	@Test
	void aSpyTakesMatchersWhoseArgumentsAreNoKey() {
		doReturn("sold out").when(this.shop).buy(anyString());
		assertThat(this.shop.buy("42")).isEqualTo("sold out");
		verify(this.shop).buy(eq("42"));
		doReturn("nothing").when(this.shop).buyBoth(any(), any());
		assertThat(this.shop.buyBoth("42", "43")).isEqualTo("nothing");
	}

	@Test
	void stubbingAndVerifyingAcquireNoLock() {
		doReturn("declined").when(this.shop).pay(anyLong());
		doReturn("accepted").when(this.shop).pay(eq(42L));
		doReturn("pending").when(this.shop).pay(43);
		verify(this.shop, never()).pay(anyLong());
		verify(this.shop, never()).pay(42);
		verify(this.locks, never()).acquire(any(LockRequest.class));
		assertThat(this.shop.pay(42)).isEqualTo("accepted");
		assertThat(this.shop.pay(43)).isEqualTo("pending");
		verify(this.shop).pay(42);
		verify(this.shop).pay(eq(43L));
		verify(this.locks, times(2)).acquire(any(LockRequest.class));
	}

	@Test
	void aSpyIsLockedLikeTheBean() {
		try (Lease lease = this.locks.acquire(LockRequest.of("stock", "42").withOwner(LockOwner.create("other")))) {
			assertThat(lease.isHeld()).isTrue();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.shop.buy("42"));
			assertThat(this.shop.buy("43")).isEqualTo("bought 43");
		}
		assertThat(this.shop.buy("42")).isEqualTo("bought 42");
	}

}
