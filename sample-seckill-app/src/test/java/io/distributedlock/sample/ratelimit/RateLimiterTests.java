package io.distributedlock.sample.ratelimit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

import io.distributedlock.sample.SeckillTest;
import io.distributedlock.sample.shop.ShopException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.redisson.api.RedissonClient;

import org.springframework.beans.factory.annotation.Autowired;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What tells a sliding window from a fixed one, and from a bucket of tokens.
 */
@SeckillTest
class RateLimiterTests {

	private static final Duration WINDOW = Duration.ofMillis(600);

	@Test
	void eachRequestCountsForAWholeWindowAndThenMakesRoom(@Autowired RedissonClient redisson) {
		RateLimiter limiter = new RateLimiter(redisson, new RateLimit(2, WINDOW, UUID.randomUUID().toString()));
		limiter.admit("who opens the connection");
		List<Long> asked = new ArrayList<>();
		for (int i = 0; i < 4; i++) {
			asked.add(Awaitility.await()
				.pollDelay((i == 1) ? WINDOW.dividedBy(2) : Duration.ZERO)
				.pollInterval(Duration.ofMillis(10))
				.ignoreException(ShopException.TooManyRequests.class)
				.until(() -> {
					long now = System.currentTimeMillis();
					limiter.admit("ann");
					return now;
				}, Objects::nonNull));
			if (i >= 2) {
				assertThat(System.currentTimeMillis() - asked.get(i - 2)).isGreaterThanOrEqualTo(WINDOW.toMillis());
			}
		}
	}

}
