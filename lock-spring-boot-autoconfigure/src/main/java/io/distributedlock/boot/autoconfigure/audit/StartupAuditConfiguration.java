package io.distributedlock.boot.autoconfigure.audit;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Declares the audit for each auto-configuration that has checks.
 */
@Configuration(proxyBeanMethods = false)
public final class StartupAuditConfiguration {

	@Bean
	@Lazy(false)
	StartupAudit distributedLockStartupAudit(ConfigurableListableBeanFactory beanFactory) {
		return new StartupAudit(beanFactory);
	}

}
