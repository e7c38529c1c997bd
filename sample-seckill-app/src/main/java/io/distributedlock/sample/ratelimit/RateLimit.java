package io.distributedlock.sample.ratelimit;

import java.time.Duration;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * How often a user may come.
 *
 * @param requests Requests of one user within any window.
 * @param window Length of the window.
 * @param keyPrefix Begin of the keys in Redis. Instances with the same one count
 * together.
 */
@ConfigurationProperties("seckill.rate-limit")
public record RateLimit(@DefaultValue("100") int requests, @DefaultValue("1m") Duration window,
		@DefaultValue("rate-limit") String keyPrefix) {
}
