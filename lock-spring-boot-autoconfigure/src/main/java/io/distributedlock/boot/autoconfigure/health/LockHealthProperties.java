package io.distributedlock.boot.autoconfigure.health;

import java.time.Duration;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the health indicator.
 *
 * @param window Time for which the health indicator reports DEGRADED after a lease is
 * lost.
 */
@ConfigurationProperties("distributed-lock.health")
public record LockHealthProperties(@DefaultValue("1m") Duration window) {

	public LockHealthProperties {
		if (window.isNegative() || window.isZero()) {
			throw new IllegalArgumentException(
					"distributed-lock.health.window is " + window + ". It must be greater than 0. To disable the health"
							+ " indicator, set management.health.lock.enabled=false.");
		}
	}

}
