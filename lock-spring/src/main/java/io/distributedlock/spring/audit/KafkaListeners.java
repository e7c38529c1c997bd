package io.distributedlock.spring.audit;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NativeDetector;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Rejects a locked Kafka listener whose container would discard a record after a lock
 * exception. Spring Kafka is not a dependency, so it is called by reflection.
 */
final class KafkaListeners {

	private static final Logger logger = LoggerFactory.getLogger(KafkaListeners.class);

	private static final String KAFKA = "org.springframework.kafka.";

	private static final String PROBLEM = "the Kafka containers of '%s' have the default error handling. If the lock is busy or its"
			+ " store is unavailable, they discard the record after ten attempts without a delay.";

	private static final String HANDLER = "Declare this bean, and create a dead-letter topic with the suffix -dlt for each topic:"
			+ " @Bean static CommonErrorHandler kafkaErrorHandler(KafkaTemplate<?, ?> kafka) {"
			+ " var retries = new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120));"
			+ " retries.setResetStateOnExceptionChange(false);"
			+ " var handler = new CommonDelegatingErrorHandler(new DefaultErrorHandler());"
			+ " handler.setCauseChainTraversing(true); handler.addDelegate(LockException.class, retries); return handler; }"
			+ " If the application creates the container factory, also pass that bean to its setCommonErrorHandler.";

	private static final String PROCESSOR = "The containers use transactions, so declare this bean, and create a dead-letter topic with"
			+ " the suffix -dlt for each topic: @Bean static AfterRollbackProcessor<Object, Object>"
			+ " kafkaRollbackProcessor(KafkaTemplate<?, ?> kafka) { return new DefaultAfterRollbackProcessor<>("
			+ "new DeadLetterPublishingRecoverer(kafka), new FixedBackOff(5000, 120), kafka, true); }"
			+ " If the application creates the container factory, also pass that bean to its setAfterRollbackProcessor.";

	private KafkaListeners() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		if (bean.unfinished() || !bean.factory().containsBean(KAFKA + "config.internalKafkaListenerAnnotationProcessor")
				|| !bean.advisor().isEnabled()) {
			return Stream.empty();
		}
		return bean.locks()
			.stream()
			.map(MethodLock::operation)
			.filter((lock) -> !(lock.fallback().answersOutage()
					&& (lock.skipsRefused() || lock.fallback().answersContention())))
			.flatMap((lock) -> listeners(lock.method(), bean.type()))
			.filter((listener) -> !hasOwnHandling(listener, bean.factory()))
			.map((listener) -> resolve(listener.getString("containerFactory"), bean.factory()))
			.map((name) -> name.isEmpty() ? "kafkaListenerContainerFactory" : name)
			.distinct()
			.filter(bean.factory()::containsBean)
			.flatMap((name) -> findRemedy(bean.factory().getBean(name))
				.map((remedy) -> Finding.error(bean.type().getName(), PROBLEM.formatted(name), remedy))
				.stream());
	}

	private static Stream<MergedAnnotation<?>> listeners(Method method, Class<?> type) {
		MergedAnnotations ofMethod = annotations(method);
		MergedAnnotations declaring = ofMethod.isPresent(KAFKA + "annotation.KafkaHandler") ? annotations(type)
				: ofMethod;
		return declaring.isPresent(KAFKA + "annotation.RetryableTopic") ? Stream.empty()
				: declaring.stream(KAFKA + "annotation.KafkaListener").map((listener) -> listener);
	}

	private static MergedAnnotations annotations(AnnotatedElement element) {
		return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
	}

	private static boolean hasOwnHandling(MergedAnnotation<?> listener, ConfigurableListableBeanFactory beans) {
		if (!listener.getString("errorHandler").isEmpty() || !listener.getString("containerPostProcessor").isEmpty()) {
			return true;
		}
		Class<?> retries = ClassUtils.resolveClassName(KAFKA + "retrytopic.RetryTopicConfiguration",
				beans.getBeanClassLoader());
		String[] topics = Stream.of(listener.getStringArray("topics"))
			.map((topic) -> resolve(topic, beans))
			.toArray(String[]::new);
		return beans.getBeanProvider(retries)
			.stream()
			.anyMatch((each) -> Boolean.TRUE.equals(call(each, "hasConfigurationForTopics", (Object) topics)));
	}

	private static String resolve(String text, ConfigurableListableBeanFactory beans) {
		return Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
	}

	// A factory has no getters for these settings, and a container that is not started
	// opens no connection.
	private static Optional<String> findRemedy(Object factory) {
		Object container = createContainer(factory);
		if (container == null || call(container, "getCommonErrorHandler") != null) {
			return Optional.empty();
		}
		if (call(call(container, "getContainerProperties"), "getKafkaAwareTransactionManager") == null) {
			return Optional.of(HANDLER);
		}
		// Each container creates its own default, whereas a configured processor is
		// shared.
		boolean configured = call(container, "getAfterRollbackProcessor") == call(createContainer(factory),
				"getAfterRollbackProcessor");
		return configured ? Optional.empty() : Optional.of(PROCESSOR);
	}

	private static @Nullable Object createContainer(Object factory) {
		try {
			return call(factory, "createContainer", (Object) new String[] { "distributed-lock-audit" });
		}
		catch (RuntimeException ex) {
			logger.debug("The error handler is not checked, because the factory customizes each listener's container",
					ex);
			return null;
		}
	}

	private static @Nullable Object call(@Nullable Object target, String name, Object... arguments) {
		Class<?>[] types = Stream.of(arguments).map(Object::getClass).toArray(Class<?>[]::new);
		Method method = (target != null) ? ReflectionUtils.findMethod(target.getClass(), name, types) : null;
		if (method == null) {
			// A native image has no such metadata.
			Assert.state(NativeDetector.inNativeImage(),
					() -> "This version of Spring Kafka is not supported, because it has no method " + name);
			return null;
		}
		ReflectionUtils.makeAccessible(method);
		return ReflectionUtils.invokeMethod(method, target, arguments);
	}

}
