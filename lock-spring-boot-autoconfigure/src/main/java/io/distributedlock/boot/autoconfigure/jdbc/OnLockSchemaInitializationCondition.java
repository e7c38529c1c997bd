package io.distributedlock.boot.autoconfigure.jdbc;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless {@code distributed-lock.jdbc.initialize-schema} is {@code never}.
 */
class OnLockSchemaInitializationCondition extends SpringBootCondition {

	private static final String PROPERTY = "distributed-lock.jdbc.initialize-schema";

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		DatabaseInitializationMode mode = Binder.get(context.getEnvironment())
			.bind(PROPERTY, DatabaseInitializationMode.class)
			.orElse(DatabaseInitializationMode.EMBEDDED);
		return new ConditionOutcome(mode != DatabaseInitializationMode.NEVER,
				ConditionMessage.forCondition("Lock schema initialization").because(PROPERTY + " is " + mode));
	}

}
