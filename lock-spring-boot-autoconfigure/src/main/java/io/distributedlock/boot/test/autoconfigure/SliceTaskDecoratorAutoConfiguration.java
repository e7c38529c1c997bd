package io.distributedlock.boot.test.autoconfigure;

import io.distributedlock.spring.async.MethodThreads;

import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.task.TaskDecorator;

/**
 * Substitutes for the application's {@link TaskDecorator}, which a test slice omits and a
 * locked method that returns a future requires. A test of the complete application
 * receives no substitute, so that it fails at startup if the application would.
 */
@Configuration(proxyBeanMethods = false)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@Conditional(SliceTaskDecoratorAutoConfiguration.OnSliceCondition.class)
final class SliceTaskDecoratorAutoConfiguration {

	@Bean(defaultCandidate = false)
	@ConditionalOnMissingBean(name = MethodThreads.DECORATOR_BEAN)
	TaskDecorator lockTaskDecorator() {
		return (task) -> task;
	}

	static final class OnSliceCondition extends AnyNestedCondition {

		OnSliceCondition() {
			super(ConfigurationPhase.REGISTER_BEAN);
		}

		@ConditionalOnProperty(name = EnableAutoConfiguration.ENABLED_OVERRIDE_PROPERTY, havingValue = "false")
		static final class AutoConfigurationDisabled {

		}

		@ConditionalOnMissingBean(annotation = EnableAutoConfiguration.class)
		static final class NoApplicationClass {

		}

	}

}
