package io.distributedlock.boot.autoconfigure.redlock;

import io.distributedlock.boot.autoconfigure.spelling.LockValues;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches if the properties name nodes, as one text or as a list.
 */
class OnRedlockNodesCondition extends SpringBootCondition {

	private static final String NODES = "distributed-lock.redlock.nodes";

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		boolean set = LockValues.hasElements(context.getEnvironment(), NODES);
		return new ConditionOutcome(set,
				ConditionMessage.forCondition("Redlock").because(NODES + (set ? " is set" : " is not set")));
	}

}
