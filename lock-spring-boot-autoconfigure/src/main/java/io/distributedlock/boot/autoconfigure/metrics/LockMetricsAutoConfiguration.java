package io.distributedlock.boot.autoconfigure.metrics;

import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.boot.autoconfigure.monitoring.Elections;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of the meters about locks.
 */
@AutoConfiguration(afterName = {
		"org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
		"org.springframework.boot.micrometer.metrics.autoconfigure.export.simple.SimpleMetricsExportAutoConfiguration",
		"org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
		"org.springframework.boot.actuate.autoconfigure.metrics.export.simple.SimpleMetricsExportAutoConfiguration" })
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean(MeterRegistry.class)
@EnableConfigurationProperties({ LockMetricsProperties.class, DistributedLockProperties.class })
public final class LockMetricsAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	LockMetrics lockMetrics(MeterRegistry registry, LockMetricsProperties properties, DistributedLockProperties locks,
			ObjectProvider<LockInstanceId> instance, ConfigurableListableBeanFactory beans) {
		instance.ifAvailable((id) -> Gauge.builder("lock.instance", () -> 1)
			.description("Id under which this instance holds locks")
			.tag("id", id.value())
			.register(registry));
		return new LockMetrics(registry, properties.maxNames(), (name) -> Elections.lockNames(beans).contains(name)
				? LockSettings.MAX_DURATION : locks.leakDetectionThresholdOf(name));
	}

	@Bean
	KnownLockNames lockMetricsKnownNames(ObjectProvider<LockMetrics> metrics, DistributedLockProperties properties) {
		return new KnownLockNames(metrics, properties);
	}

}
