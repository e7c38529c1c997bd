package io.distributedlock.boot.autoconfigure.endpoint;

import io.distributedlock.boot.autoconfigure.advisor.LockAdvisor;
import io.distributedlock.boot.autoconfigure.advisor.Usage;
import io.distributedlock.boot.autoconfigure.incident.LockIncidentAutoConfiguration;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory;
import io.distributedlock.boot.autoconfigure.metrics.LockMetricsProperties;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration of the advisor. Where the {@link LocksEndpoint} is not exposed,
 * nothing is measured for it.
 */
@AutoConfiguration(after = LockIncidentAutoConfiguration.class)
@ConditionalOnClass({ Endpoint.class, ConditionalOnAvailableEndpoint.class })
@ConditionalOnAvailableEndpoint(endpoint = LocksEndpoint.class)
@ConditionalOnBean(ServerHistory.class)
@EnableConfigurationProperties(LockMetricsProperties.class)
public final class LockAdvisorAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	Usage locksEndpointUsage() {
		return new Usage();
	}

	@Bean
	@ConditionalOnMissingBean
	LockAdvisor locksEndpointAdvisor(DistributedLockProperties properties, LockMetricsProperties metrics, Usage usage,
			ServerHistory history, ConfigurableListableBeanFactory beans) {
		return new LockAdvisor(properties, metrics.maxNames(), usage, history, beans);
	}

}
