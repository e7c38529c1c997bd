package io.distributedlock.boot.autoconfigure.kafka;

import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * Adds retries to each container that would discard a record whose lock is unavailable.
 * The exception decides, so it does not matter how the listener reaches the lock.
 */
final class KafkaContainers implements BeanPostProcessor, SmartInitializingSingleton {

	private final ListableBeanFactory beans;

	private volatile boolean initialized;

	KafkaContainers(ListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public Object postProcessBeforeInitialization(Object bean, String name) {
		if (bean instanceof AbstractKafkaListenerContainerFactory<?, ?, ?> factory) {
			protectProducts(factory);
		}
		else if (bean instanceof AbstractMessageListenerContainer<?, ?> container) {
			protect(container);
		}
		return bean;
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.initialized = true;
		registered(this.beans).forEach(KafkaContainers::protect);
	}

	static Stream<AbstractMessageListenerContainer<?, ?>> registered(ListableBeanFactory beans) {
		return beans.getBeansOfType(KafkaListenerEndpointRegistry.class, false, false)
			.values()
			.stream()
			.flatMap((registry) -> registry.getListenerContainers().stream())
			.filter(AbstractMessageListenerContainer.class::isInstance)
			.map((container) -> (AbstractMessageListenerContainer<?, ?>) container);
	}

	@SuppressWarnings("unchecked")
	private <K, V, C extends AbstractMessageListenerContainer<K, V>> void protectProducts(
			AbstractKafkaListenerContainerFactory<C, K, V> factory) {
		ContainerCustomizer<K, V, C> declared = (@Nullable ContainerCustomizer<K, V, C>) KafkaField.CUSTOMIZER
			.read(factory);
		factory.setContainerCustomizer((container) -> {
			if (declared != null) {
				declared.configure(container);
			}
			// During startup, the container of an endpoint is protected later, when
			// the application has finished configuring it.
			if (this.initialized || container.getContainerProperties().getMessageListener() == null) {
				protect(container);
			}
		});
	}

	private static <K, V> void protect(AbstractMessageListenerContainer<K, V> container) {
		// A mock has no properties.
		if (container.getContainerProperties() == null) {
			return;
		}
		CommonErrorHandler handler = container.getCommonErrorHandler();
		boolean transactional = hasTransactions(container);
		if (handler == null && !transactional) {
			container.setCommonErrorHandler(new RetryingErrorHandler(new DefaultErrorHandler(), false));
		}
		else if (handler != null && KafkaErrorHandlers.discards(handler)) {
			container.setCommonErrorHandler(new RetryingErrorHandler(handler, true));
		}
		AfterRollbackProcessor<? super K, ? super V> current = container.getAfterRollbackProcessor();
		if (transactional && current instanceof DefaultAfterRollbackProcessor<? super K, ? super V> processor
				&& KafkaErrorHandlers.discards(processor)) {
			container.setAfterRollbackProcessor(new RetryingRollbackProcessor<>(processor));
		}
	}

	// The second property is deprecated for removal.
	static boolean hasTransactions(MessageListenerContainer container) {
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(container.getContainerProperties());
		return Stream.of("kafkaAwareTransactionManager", "transactionManager")
			.filter(properties::isReadableProperty)
			.anyMatch((name) -> properties.getPropertyValue(name) != null);
	}

}
