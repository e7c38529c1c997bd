package io.distributedlock.spring.expression;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.AccessException;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.PropertyAccessor;

/**
 * An accessor that does not write. It names no target class, so SpEL tries accessors in
 * the order of their registration.
 */
interface ReadOnlyAccessor extends PropertyAccessor {

	@Override
	default Class<?> @Nullable [] getSpecificTargetClasses() {
		return null;
	}

	@Override
	default boolean canWrite(EvaluationContext context, @Nullable Object target, String name) {
		return false;
	}

	@Override
	default void write(EvaluationContext context, @Nullable Object target, String name, @Nullable Object value)
			throws AccessException {
		throw new AccessException("Lock expressions cannot assign values");
	}

}
