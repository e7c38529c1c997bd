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

	/** The name of the audit's bean. */
	public static final String AUDIT = "distributedLockStartupAudit";

	@Bean(AUDIT)
	@Lazy(false)
	StartupAudit distributedLockStartupAudit(ConfigurableListableBeanFactory beanFactory) {
		return new StartupAudit(beanFactory);
	}

}
