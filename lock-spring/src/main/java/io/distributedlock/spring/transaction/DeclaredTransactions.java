package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.StringUtils;

/**
 * Reads from {@code @Transactional} on a locked method whether the method takes part in
 * the caller's transactions. The lock is acquired before that annotation takes effect.
 */
final class DeclaredTransactions {

	private final AnnotationTransactionAttributeSource attributes = new AnnotationTransactionAttributeSource(false);

	private final Map<String, Optional<Object>> resourcesByQualifier = new ConcurrentHashMap<>();

	private final @Nullable BeanFactory beans;

	DeclaredTransactions(@Nullable BeanFactory beans) {
		this.beans = beans;
		if (beans instanceof ConfigurableBeanFactory configurable) {
			this.attributes.setEmbeddedValueResolver(new EmbeddedValueResolver(configurable));
		}
	}

	Kind of(BlockingCall call) {
		Method method = call.method();
		TransactionAttribute attribute = (method != null)
				? this.attributes.getTransactionAttribute(method, call.targetClass()) : null;
		if (attribute == null) {
			return Kind.NONE;
		}
		int propagation = attribute.getPropagationBehavior();
		boolean suspends = propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
				|| propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
		if (suspends || namesInactiveManager(attribute.getQualifier())) {
			return Kind.SEPARATE;
		}
		Kind joins = attribute.isReadOnly() ? Kind.READS : Kind.JOINS;
		return (propagation == TransactionDefinition.PROPAGATION_SUPPORTS) ? Kind.NONE : joins;
	}

	private boolean namesInactiveManager(@Nullable String qualifier) {
		return StringUtils.hasText(qualifier) && this.resourcesByQualifier.computeIfAbsent(qualifier, this::resourceOf)
			.filter((resource) -> !TransactionSynchronizationManager.hasResource(resource))
			.isPresent();
	}

	// Empty if the manager is unknown. It is then assumed to be the caller's.
	private Optional<Object> resourceOf(String qualifier) {
		try {
			return (this.beans != null && BeanFactoryAnnotationUtils.qualifiedBeanOfType(this.beans,
					TransactionManager.class, qualifier) instanceof ResourceTransactionManager manager)
							? Optional.of(manager.getResourceFactory()) : Optional.empty();
		}
		catch (BeansException ex) {
			return Optional.empty();
		}
	}

	/**
	 * What a call declares about its transaction.
	 */
	enum Kind {

		/** The critical section may use any transaction of the thread, or none. */
		NONE,

		/** The method joins the caller's transaction, if there is one. */
		JOINS,

		/** Like {@link #JOINS}, but the method declares that it only reads. */
		READS,

		/** The method runs in a new transaction, or explicitly without one. */
		SEPARATE

	}

}
