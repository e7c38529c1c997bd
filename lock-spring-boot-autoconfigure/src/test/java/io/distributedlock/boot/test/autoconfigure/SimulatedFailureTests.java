package io.distributedlock.boot.test.autoconfigure;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.web.servlet.assertj.MockMvcTester;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;

/**
 * Tests the responses to exceptions that Mockito instantiates without a constructor.
 */
@WebMvcTest
@AutoConfigureDistributedLock
@Import({ LockedSlices.ShopController.class, LockedSlices.Shop.class })
@Tag("gate")
class SimulatedFailureTests {

	@MockitoBean
	private LockTemplate locks;

	@Autowired
	private MockMvcTester web;

	@Test
	void contentionIsAConflict() {
		assertStatus(LockNotAcquiredException.class, 409);
	}

	@Test
	void deadlockIsAConflict() {
		assertStatus(DeadlockDetectedException.class, 409);
	}

	@Test
	void outageMakesTheServiceUnavailable() {
		assertStatus(LockStoreException.class, 503);
	}

	@Test
	void lostLockIsAServerError() {
		assertStatus(LockLostException.class, 500);
	}

	private void assertStatus(Class<? extends LockException> failure, int status) {
		given(this.locks.acquire(any())).willThrow(failure);
		assertThat(this.web.get().uri("/buy/42")).hasStatus(status);
	}

}
