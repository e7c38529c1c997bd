package io.distributedlock.boot.autoconfigure.metrics;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the meters.
 *
 * @param maxNames Maximum number of lock names that have separate metrics. Additional
 * names are recorded under the name "other".
 */
@ConfigurationProperties("distributed-lock.metrics")
public record LockMetricsProperties(@DefaultValue("200") int maxNames) {

	public LockMetricsProperties {
		if (maxNames < 1) {
			throw new IllegalArgumentException("distributed-lock.metrics.max-names is " + maxNames
					+ ". It must be at least 1. To disable the lock metrics,"
					+ " set management.metrics.enable.lock=false.");
		}
	}

}
