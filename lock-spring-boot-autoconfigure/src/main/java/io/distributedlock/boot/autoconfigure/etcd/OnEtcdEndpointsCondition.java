package io.distributedlock.boot.autoconfigure.etcd;

import io.distributedlock.boot.autoconfigure.spelling.LockValues;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches if the properties say where etcd is, as one text or as a list.
 */
class OnEtcdEndpointsCondition extends SpringBootCondition {

	private static final String ENDPOINTS = "distributed-lock.etcd.endpoints";

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		boolean set = LockValues.hasElements(context.getEnvironment(), ENDPOINTS);
		return new ConditionOutcome(set,
				ConditionMessage.forCondition("etcd").because(ENDPOINTS + (set ? " is set" : " is not set")));
	}

}
