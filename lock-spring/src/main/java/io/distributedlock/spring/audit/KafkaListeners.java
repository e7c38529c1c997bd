package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NativeDetector;
import org.springframework.util.function.SingletonSupplier;

/**
 * Rejects a Kafka listener whose container would discard a record after a lock exception.
 * It examines the registered containers, which Spring starts after the audit.
 */
public final class KafkaListeners implements StartupCheck {

	private static final String ADAPTER = "listener.adapter.MessagingMessageListenerAdapter";

	private static final String HANDLER_ADAPTER = "listener.adapter.HandlerAdapter";

	private static final String PROBLEM = "the Kafka listener can fail with a lock exception of %s. If the lock is busy"
			+ " or its store is unavailable, the error handling of its container would discard the record without a delay.";

	private static final String HANDLER = "Declare this bean as the only CommonErrorHandler, and create a dead-letter topic with the suffix -dlt for each topic:"
			+ " @Bean static CommonErrorHandler kafkaErrorHandler(KafkaTemplate<?, ?> kafka) {"
			+ " var retries = new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120));"
			+ " retries.setResetStateOnExceptionChange(false);"
			+ " var handler = new CommonDelegatingErrorHandler(new DefaultErrorHandler());"
			+ " handler.setCauseChainTraversing(true); handler.addDelegate(LockException.class, retries); return handler; }"
			+ " If the application creates the container factory or sets a handler in code, also pass that bean to setCommonErrorHandler.";

	private static final String PROCESSOR = "The containers use transactions, so declare this bean as the only AfterRollbackProcessor, and create a dead-letter topic with"
			+ " the suffix -dlt for each topic: @Bean static AfterRollbackProcessor<Object, Object>"
			+ " kafkaRollbackProcessor(KafkaTemplate<?, ?> kafka) { return new DefaultAfterRollbackProcessor<>("
			+ "new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120), kafka, true); }"
			+ " If the application creates the container factory, also pass that bean to its setAfterRollbackProcessor.";

	private final ConfigurableListableBeanFactory beans;

	public KafkaListeners(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public Stream<Finding> check(Application application) {
		// A native image has neither class files nor metadata for the reflection.
		if (NativeDetector.inNativeImage()) {
			return Stream.empty();
		}
		Supplier<LockExceptions> exceptions = SingletonSupplier.of(() -> new LockExceptions(application, this.beans));
		return this.beans.getBeansOfType(KafkaObject.type("config.KafkaListenerEndpointRegistry"), false, false)
			.values()
			.stream()
			.flatMap((registry) -> new KafkaObject(registry).get("getListenerContainers").elements())
			.filter((container) -> container.is("listener.AbstractMessageListenerContainer"))
			.flatMap((container) -> check(container, exceptions));
	}

	private static Stream<Finding> check(KafkaObject container, Supplier<LockExceptions> exceptions) {
		KafkaObject listener = container.get("getContainerProperties").get("getMessageListener");
		while (listener.is("listener.DelegatingMessageListener")) {
			listener = listener.get("getDelegate");
		}
		// The error handler of an annotation receives each exception first.
		if (!listener.is(ADAPTER) || listener.field(ADAPTER, "errorHandler").value() != null) {
			return Stream.empty();
		}
		KafkaObject adapter = listener.field(ADAPTER, "handlerMethod");
		Optional<String> remedy = findRemedy(container, listener.is("listener.BatchMessageListener"));
		if (remedy.isEmpty() || adapter.value() == null) {
			return Stream.empty();
		}
		Object bean = Objects.requireNonNull(adapter.get("getBean").value());
		return methods(adapter).flatMap((method) -> exceptions.get()
			.findSource(bean, method)
			.map((source) -> Finding.error(method.getDeclaringClass().getName() + "." + method.getName(),
					PROBLEM.formatted(source), remedy.get()))
			.stream());
	}

	private static Stream<Method> methods(KafkaObject adapter) {
		KafkaObject single = adapter.field(HANDLER_ADAPTER, "invokerHandlerMethod");
		Stream<KafkaObject> handlers = (single.value() != null) ? Stream.of(single)
				: adapter.field(HANDLER_ADAPTER, "delegatingHandler")
					.field("listener.adapter.DelegatingInvocableHandler", "handlers")
					.elements();
		return handlers.map((handler) -> (Method) Objects.requireNonNull(handler.get("getMethod").value()));
	}

	private static Optional<String> findRemedy(KafkaObject container, boolean batch) {
		KafkaObject handler = container.get("getCommonErrorHandler");
		KafkaObject properties = container.get("getContainerProperties");
		if (handler.value() != null) {
			return Optional.of(HANDLER).filter((_) -> KafkaErrorHandlers.discards(handler));
		}
		// The second getter is deprecated for removal.
		if (Stream.of("getKafkaAwareTransactionManager", "getTransactionManager")
			.filter(properties::has)
			.allMatch((getter) -> properties.get(getter).value() == null)) {
			return Optional.of(HANDLER);
		}
		// By default, a batch is delivered again after each rollback.
		boolean recovers = !batch || Boolean.TRUE.equals(properties.get("isBatchRecoverAfterRollback").value());
		return Optional.of(PROCESSOR)
			.filter((_) -> recovers && KafkaErrorHandlers.discards(container.get("getAfterRollbackProcessor")));
	}

}
