package io.distributedlock.application.mocks;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.argThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.verify;

/**
 * A test that replaces the {@link LockTemplate} by a mock, and has no server.
 */
@SpringBootTest(classes = Shop.Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
		properties = { "spring.data.redis.host=127.0.0.1", "spring.data.redis.port=1" })
@Tag("all")
class MockedLockTemplateTests {

	@MockitoBean
	private LockTemplate locks;

	@Autowired
	private Shop shop;

	@Test
	void annotatedMethodsRunAsIfTheirLockWereFree() {
		assertThat(this.shop.buy("42")).isEqualTo("bought 42");
		assertThat(this.shop.buyBoth("42", "43")).isEqualTo("bought 42 and 43");
		assertThat(this.shop.order("42").join()).isEqualTo("ordered 42");
		assertThat(this.shop.reserve("42").block()).isEqualTo("reserved 42");
		verify(this.locks).acquire(argThat((request) -> request.key().equals(LockKey.of("stock", "42"))));
	}

	@Test
	void whatTheMockIsToldCounts() {
		given(this.locks.acquire(any())).willThrow(
				new LockNotAcquiredException(LockKey.of("stock", "42"), Reason.BUSY, java.time.Duration.ZERO, ""));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.shop.buy("42"));
	}

	@Test
	void aRequestIsFoundByAnEqualOne() {
		given(this.locks.<String, RuntimeException>execute(org.mockito.ArgumentMatchers.eq(LockRequest.of("stock", 42)),
				any()))
			.willReturn("answer");
		assertThat(this.locks.<String, RuntimeException>execute(LockRequest.of("stock", 42), (lease) -> "work"))
			.isEqualTo("answer");
	}

}
