package io.distributedlock.boot.autoconfigure.kafka;

import java.util.List;

import io.distributedlock.boot.autoconfigure.audit.StartupAuditConfiguration;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;

import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.annotation.RegisterReflection;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Lazy;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.ContainerProperties;

/**
 * Declares the retries and the startup check for Kafka listeners.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(KafkaListenerEndpointRegistry.class)
@ConditionalOnLockSwitches(onByDefault = "enabled")
@ImportRuntimeHints(KafkaField.Hints.class)
@RegisterReflection(classes = ContainerProperties.class, memberCategories = MemberCategory.INVOKE_PUBLIC_METHODS)
public final class KafkaConfiguration {

	private static final String CONTAINERS = "lockKafkaContainers";

	@Bean(CONTAINERS)
	@Lazy(false)
	static KafkaContainers lockKafkaContainers(ListableBeanFactory beanFactory) {
		return new KafkaContainers(beanFactory);
	}

	@Bean
	static KafkaListeners lockKafkaListenerCheck(ListableBeanFactory beanFactory) {
		return new KafkaListeners(beanFactory);
	}

	/**
	 * Spring Kafka creates its containers in the same kind of callback as these two
	 * beans, and Spring runs these callbacks in the order of the bean definitions.
	 */
	@Bean
	static BeanFactoryPostProcessor lockCallbacksAfterKafka() {
		return (beans) -> {
			if (beans instanceof BeanDefinitionRegistry registry) {
				for (String name : List.of(CONTAINERS, StartupAuditConfiguration.AUDIT)) {
					BeanDefinition definition = registry.getBeanDefinition(name);
					registry.removeBeanDefinition(name);
					registry.registerBeanDefinition(name, definition);
				}
			}
		};
	}

}
