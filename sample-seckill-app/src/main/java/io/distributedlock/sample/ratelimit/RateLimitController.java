package io.distributedlock.sample.ratelimit;

import io.distributedlock.sample.shop.Checks;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * A route behind the limit: 204 if the user is admitted, else 429.
 */
@RestController
class RateLimitController {

	private final RateLimiter limiter;

	RateLimitController(RateLimiter limiter) {
		this.limiter = limiter;
	}

	@PostMapping("/api/admissions/{userId}")
	@ResponseStatus(HttpStatus.NO_CONTENT)
	void admit(@PathVariable String userId) {
		this.limiter.admit(Checks.id("user id", userId));
	}

}
