package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.Set;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;

/**
 * Spring's lookup of {@code @Transactional}. Its protected methods reveal where an
 * attribute is declared, and do not resolve placeholders.
 */
@SuppressWarnings("serial")
final class TransactionAttributes extends AnnotationTransactionAttributeSource {

	private static final Set<Integer> BEGINNING = Set.of(TransactionDefinition.PROPAGATION_REQUIRED,
			TransactionDefinition.PROPAGATION_REQUIRES_NEW, TransactionDefinition.PROPAGATION_NESTED);

	TransactionAttributes() {
		super(false);
	}

	boolean inheritsReadOnly(Method method, Class<?> type) {
		TransactionAttribute effective = computeTransactionAttribute(method, type);
		return effective != null && effective.isReadOnly() && findTransactionAttribute(method) == null;
	}

	/** Returns whether a call without a transaction begins one that may write. */
	boolean commitsChanges(Method method, Class<?> type) {
		TransactionAttribute effective = computeTransactionAttribute(method, type);
		return effective != null && !effective.isReadOnly() && BEGINNING.contains(effective.getPropagationBehavior());
	}

	boolean requiresNew(Method method, Class<?> type) {
		TransactionAttribute effective = computeTransactionAttribute(method, type);
		return effective != null
				&& effective.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
	}

}
