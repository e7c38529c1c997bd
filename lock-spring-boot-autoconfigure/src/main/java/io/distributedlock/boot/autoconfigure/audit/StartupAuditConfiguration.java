package io.distributedlock.boot.autoconfigure.audit;

import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;
import io.distributedlock.spring.audit.KafkaListeners;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Declares the audit for each auto-configuration that has checks.
 */
@Configuration(proxyBeanMethods = false)
public final class StartupAuditConfiguration {

	private static final String AUDIT = "distributedLockStartupAudit";

	@Bean(AUDIT)
	@Lazy(false)
	StartupAudit distributedLockStartupAudit(ConfigurableListableBeanFactory beanFactory) {
		return new StartupAudit(beanFactory);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(name = "org.springframework.kafka.config.KafkaListenerEndpointRegistry")
	@ConditionalOnLockSwitches(onByDefault = "enabled")
	static class KafkaConfiguration {

		@Bean
		static KafkaListeners lockKafkaListenerCheck(ConfigurableListableBeanFactory beanFactory) {
			return new KafkaListeners(beanFactory);
		}

		/**
		 * Spring Kafka creates its containers in the same kind of callback as the audit,
		 * and Spring runs these callbacks in the order of the bean definitions.
		 */
		@Bean
		static BeanFactoryPostProcessor lockAuditAfterKafka() {
			return (beans) -> {
				if (beans instanceof BeanDefinitionRegistry registry) {
					BeanDefinition audit = registry.getBeanDefinition(AUDIT);
					registry.removeBeanDefinition(AUDIT);
					registry.registerBeanDefinition(AUDIT, audit);
				}
			};
		}

	}

}
