package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.method.LockOperation;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.StringUtils;

/**
 * Checks a bean whose proxy was injected while the bean was being created. Spring then
 * passes the object behind the proxy to the post-processors that register jobs and
 * message listeners.
 */
final class EarlyProxies {

	private static final String MESSAGE_MAPPING = "org.springframework.messaging.handler.annotation.MessageMapping";

	/** The annotations of listeners that {@link #MESSAGE_MAPPING} does not identify. */
	private static final Set<String> OTHER_LISTENERS = Set.of("org.springframework.kafka.annotation.DltHandler",
			"org.springframework.integration.annotation.InboundChannelAdapter",
			"io.awspring.cloud.sqs.annotation.SqsHandler");

	private EarlyProxies() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.operations()
			.filter((operation) -> bean.injectedEarly() && bean.advisor().isEnabled())
			.filter((operation) -> JobChecks.isScheduled(operation.method(), bean.factory())
					|| isMessageListener(operation.method()))
			.map((operation) -> finding(bean.name(), operation));
	}

	private static boolean isMessageListener(Method method) {
		return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY)
			.stream()
			.anyMatch((annotation) -> registersListener(annotation) || isListenerOfALibrary(annotation, method));
	}

	// Only a library's annotation reveals how the method is called. That of an
	// application can belong to an aspect or a controller, which obtain the proxy.
	private static boolean registersListener(MergedAnnotation<?> annotation) {
		String name = annotation.getType().getName();
		if (OTHER_LISTENERS.contains(name)) {
			return true;
		}
		// Without a channel, a flow calls the method through the bean that it was given.
		if (name.startsWith("org.springframework.integration.annotation.")) {
			return annotation.getValue("inputChannel", String.class).filter(StringUtils::hasText).isPresent();
		}
		// Spring marks its annotations for JMS, Kafka, RabbitMQ, Pulsar and Redis.
		return name.startsWith("org.springframework.")
				&& MergedAnnotations.from(annotation.getType()).isDirectlyPresent(MESSAGE_MAPPING);
	}

	// Other libraries, such as those for SQS and Azure, follow this naming convention.
	private static boolean isListenerOfALibrary(MergedAnnotation<?> annotation, Method method) {
		Class<?> type = annotation.getType();
		return type.getName().endsWith("Listener") && !type.getName().startsWith("org.springframework.")
				&& !Objects.equals(type.getProtectionDomain().getCodeSource(),
						method.getDeclaringClass().getProtectionDomain().getCodeSource());
	}

	private static Finding finding(String beanName, LockOperation operation) {
		return Finding.error(operation.location(),
				"the bean '" + beanName + "' is part of a circular reference, so Spring would call this method"
						+ " without its proxy, and without the lock.",
				"Add @Lazy to each field or parameter of the cycle that injects '" + beanName
						+ "', or move the method to a bean that is not part of the cycle.");
	}

}
