package io.distributedlock.boot.autoconfigure.incident;

import io.distributedlock.boot.autoconfigure.event.LockEventsProperties;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration of the reports of leaks and breaches.
 */
@AutoConfiguration
@EnableConfigurationProperties({ DistributedLockProperties.class, LockEventsProperties.class })
public final class LockIncidentAutoConfiguration {

	@Bean
	@ConditionalOnMissingBean
	LeakDetector lockLeakDetector(DistributedLockProperties properties, ConfigurableListableBeanFactory beans) {
		return new LeakDetector(properties, beans);
	}

	@Bean
	@ConditionalOnMissingBean
	ServerHistory lockServerHistory() {
		return new ServerHistory();
	}

	@Bean
	@ConditionalOnMissingBean
	Breaches lockBreaches(ServerHistory history, ApplicationEventPublisher publisher, LockEventsProperties events,
			DistributedLockProperties properties, BeanFactory beans) {
		return new Breaches(history, new Remedies(properties, beans), (breach) -> {
			if (events.publish() != LockEventsProperties.Publish.NEVER) {
				publisher.publishEvent(breach);
			}
		});
	}

}
