package io.distributedlock.boot.autoconfigure.kafka;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.adapter.HandlerAdapter;
import org.springframework.kafka.listener.adapter.MessagingMessageListenerAdapter;
import org.springframework.messaging.handler.HandlerMethod;
import org.springframework.util.ClassUtils;

/**
 * Rejects a locked listener method if the application has not decided how long its
 * records wait for the lock. It examines the registered containers, which Spring starts
 * after the audit.
 */
final class KafkaListeners implements StartupCheck {

	private static final String PROBLEM = "the Kafka listener fails if its lock is busy, and its error handling is"
			+ " configured to discard the record without a delay.";

	private static final String SYNCHRONOUS = "Make the listener synchronous, because Spring Kafka acknowledges the"
			+ " record of a failed future or publisher. ";

	private static final String DUPLICATES = " retries.setBackOffFunction((record, ex) ->"
			+ " ex instanceof LockNotAcquiredException rejection && rejection.earlierCallCompleted()"
			+ " ? new FixedBackOff(0, 0) : null);";

	private static final String HANDLER = "Declare this bean as the only CommonErrorHandler, and create a dead-letter topic with the suffix -dlt for each topic:"
			+ " @Bean static CommonErrorHandler kafkaErrorHandler(KafkaTemplate<?, ?> kafka) {"
			+ " var retries = new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120));"
			+ " retries.setResetStateOnExceptionChange(false);" + DUPLICATES
			+ " var handler = new CommonDelegatingErrorHandler(new DefaultErrorHandler());"
			+ " handler.setCauseChainTraversing(true); handler.addDelegate(LockException.class, retries); return handler; }"
			+ " If the application creates the container factory or sets a handler in code, also pass that bean to setCommonErrorHandler.";

	private static final String PROCESSOR = "The containers use transactions, so declare this bean as the only AfterRollbackProcessor, and create a dead-letter topic with"
			+ " the suffix -dlt for each topic: @Bean static AfterRollbackProcessor<Object, Object>"
			+ " kafkaRollbackProcessor(KafkaTemplate<?, ?> kafka) { var retries = new DefaultAfterRollbackProcessor<Object, Object>("
			+ "new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120), kafka, true);" + DUPLICATES
			+ " return retries; }"
			+ " If the application creates the container factory, also pass that bean to its setAfterRollbackProcessor.";

	private final ListableBeanFactory beans;

	KafkaListeners(ListableBeanFactory beans) {
		this.beans = beans;
	}

	@Override
	public Stream<Finding> check(Application application) {
		return KafkaContainers.registered(this.beans).flatMap((container) -> check(container, application));
	}

	private static Stream<Finding> check(AbstractMessageListenerContainer<?, ?> container, Application application) {
		Object listener = container.getContainerProperties().getMessageListener();
		while (listener instanceof DelegatingMessageListener<?> delegating) {
			listener = delegating.getDelegate();
		}
		// The error handler of an annotation receives each exception first.
		if (!(listener instanceof MessagingMessageListenerAdapter)
				|| KafkaField.LISTENER_ERROR_HANDLER.read(listener) != null
				|| !(KafkaField.HANDLER_ADAPTER.read(listener) instanceof HandlerAdapter adapter)) {
			return Stream.empty();
		}
		boolean batch = listener instanceof BatchMessageListener;
		return findRemedy(container, batch).stream()
			.flatMap((remedy) -> locksOf(adapter, application).filter((lock) -> needsHandler(lock, batch))
				.map((lock) -> Finding.error(lock.location(), PROBLEM,
						adapter.isAsyncReplies() ? SYNCHRONOUS + remedy : remedy)));
	}

	// With keepFor, discarding a rejected record is the purpose of the lock.
	private static boolean needsHandler(LockOperation lock, boolean batch) {
		return !lock.skipsRefused() && !lock.fallback().answersContention() && (batch || !lock.keeps());
	}

	private static Stream<LockOperation> locksOf(HandlerAdapter adapter, Application application) {
		Class<?> type = ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(adapter.getBean()));
		List<Method> methods = handlers(adapter).stream()
			.map((handler) -> AopUtils.getMostSpecificMethod(((HandlerMethod) handler).getMethod(), type))
			.toList();
		return application.beans()
			.stream()
			.filter((bean) -> bean.type() == type)
			.flatMap((bean) -> bean.locks().stream())
			.map(MethodLock::operation)
			.filter((lock) -> methods.contains(lock.method()));
	}

	private static List<?> handlers(HandlerAdapter adapter) {
		Object single = KafkaField.SINGLE_METHOD.read(adapter);
		return (single != null) ? List.of(single)
				: (List<?>) KafkaField.SELECTABLE_METHODS.require(KafkaField.METHOD_SELECTOR.require(adapter));
	}

	private static Optional<String> findRemedy(AbstractMessageListenerContainer<?, ?> container, boolean batch) {
		CommonErrorHandler handler = container.getCommonErrorHandler();
		if (handler != null) {
			return Optional.of(HANDLER).filter((_) -> handler instanceof RetryingErrorHandler);
		}
		// By default, a batch is delivered again after each rollback.
		boolean recovers = !batch || container.getContainerProperties().isBatchRecoverAfterRollback();
		return Optional.of(PROCESSOR)
			.filter((_) -> recovers && container.getAfterRollbackProcessor() instanceof RetryingRollbackProcessor);
	}

}
