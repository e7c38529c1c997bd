package io.distributedlock.sample.ratelimit;

import java.time.Duration;

import io.distributedlock.sample.shop.ShopException;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;

import org.springframework.context.annotation.Lazy;
import org.springframework.stereotype.Service;

/**
 * A sliding window by Redisson, which keeps the time of each admitted request in Redis,
 * and counts and adds in one script. The times are those of the instances' clocks.
 */
@Service
class RateLimiter {

	private final RedissonClient redisson;

	private final RateLimit limit;

	RateLimiter(@Lazy RedissonClient redisson, RateLimit limit) {
		this.redisson = redisson;
		this.limit = limit;
	}

	void admit(String userId) {
		int requests = this.limit.requests();
		Duration window = this.limit.window();
		// Redis keeps the first rate of a key, so another limit needs another key.
		RRateLimiter limiter = this.redisson
			.getRateLimiter(this.limit.keyPrefix() + ":" + requests + ":" + window + ":" + userId);
		limiter.trySetRate(RateType.OVERALL, requests, window, window.multipliedBy(2));
		if (!limiter.tryAcquire()) {
			throw new ShopException.TooManyRequests(requests, window);
		}
	}

}
