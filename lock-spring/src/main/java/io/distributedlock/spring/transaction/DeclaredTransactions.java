package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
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

	Kind of(@Nullable Method method, @Nullable Class<?> targetClass) {
		TransactionAttribute attribute = attribute(method, targetClass);
		if (attribute == null) {
			return Kind.NONE;
		}
		int propagation = attribute.getPropagationBehavior();
		if (namesInactiveManager(attribute.getQualifier())) {
			return Kind.SEPARATE;
		}
		if (propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
			return Kind.SUSPENDS;
		}
		if (propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW) {
			return Kind.NEW;
		}
		Kind writes = (propagation == TransactionDefinition.PROPAGATION_NESTED) ? Kind.NESTS : Kind.JOINS;
		Kind joins = attribute.isReadOnly() ? Kind.READS : writes;
		return (propagation == TransactionDefinition.PROPAGATION_SUPPORTS) ? Kind.NONE : joins;
	}

	/** Returns whether the method suspends the transaction of its caller. */
	boolean suspends(@Nullable Method method, @Nullable Class<?> targetClass) {
		return hasPropagation(attribute(method, targetClass), TransactionDefinition.PROPAGATION_REQUIRES_NEW,
				TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
	}

	/**
	 * Returns whether the method has a transaction on a resource that is already bound to
	 * the thread, such as the entity manager of open-in-view.
	 */
	boolean beginsOnBoundResource(BlockingCall call) {
		TransactionAttribute attribute = attribute(call.method(), call.targetClass());
		return attribute != null
				&& hasPropagation(attribute, TransactionDefinition.PROPAGATION_REQUIRED,
						TransactionDefinition.PROPAGATION_REQUIRES_NEW)
				&& this.resourcesByQualifier
					.computeIfAbsent(Objects.requireNonNullElse(attribute.getQualifier(), ""), this::resourceOf)
					.filter(TransactionSynchronizationManager::hasResource)
					.isPresent();
	}

	/**
	 * Returns the data source or entity manager factory of a method with
	 * {@code REQUIRES_NEW}, or {@code null} for another method or an unknown manager.
	 */
	@Nullable Object resourceOfNewTransaction(Method method, Class<?> targetClass) {
		TransactionAttribute attribute = attribute(method, targetClass);
		if (attribute == null || attribute.getPropagationBehavior() != TransactionDefinition.PROPAGATION_REQUIRES_NEW) {
			return null;
		}
		return resourceOf(Objects.requireNonNullElse(attribute.getQualifier(), "")).orElse(null);
	}

	private @Nullable TransactionAttribute attribute(@Nullable Method method, @Nullable Class<?> targetClass) {
		return (method != null) ? this.attributes.getTransactionAttribute(method, targetClass) : null;
	}

	private static boolean hasPropagation(@Nullable TransactionAttribute attribute, int first, int second) {
		return attribute != null
				&& (attribute.getPropagationBehavior() == first || attribute.getPropagationBehavior() == second);
	}

	private boolean namesInactiveManager(@Nullable String qualifier) {
		return StringUtils.hasText(qualifier) && this.resourcesByQualifier.computeIfAbsent(qualifier, this::resourceOf)
			.filter((resource) -> !TransactionSynchronizationManager.hasResource(resource))
			.isPresent();
	}

	// Empty if the manager is unknown. It is then assumed to be the caller's.
	private Optional<Object> resourceOf(String qualifier) {
		if (this.beans == null) {
			return Optional.empty();
		}
		try {
			TransactionManager found = qualifier.isEmpty()
					? this.beans.getBeanProvider(TransactionManager.class).getIfUnique()
					: BeanFactoryAnnotationUtils.qualifiedBeanOfType(this.beans, TransactionManager.class, qualifier);
			return (found instanceof ResourceTransactionManager manager)
					? Optional.ofNullable(manager.getResourceFactory()) : Optional.empty();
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

		/** Like {@link #JOINS}, but with a savepoint. */
		NESTS,

		/** Like {@link #JOINS}, but the method declares that it only reads. */
		READS,

		/** The method suspends the caller's transaction, and begins a new one. */
		NEW,

		/** The method suspends the caller's transaction, and begins none. */
		SUSPENDS,

		/** The method uses another manager than its caller. */
		SEPARATE;

		boolean isSeparate() {
			return this == NEW || this == SUSPENDS || this == SEPARATE;
		}

	}

}
