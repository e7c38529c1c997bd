package io.distributedlock.boot.autoconfigure.spelling;

import java.util.List;

import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Evaluates {@link ConditionalOnLockSwitches}. */
final class OnLockSwitchesCondition extends SpringBootCondition {

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		MergedAnnotation<?> annotation = metadata.getAnnotations().get(ConditionalOnLockSwitches.class);
		for (String name : annotation.getStringArray("lists")) {
			if (!LockValues.hasElements(context.getEnvironment(), "distributed-lock." + name)) {
				return ConditionOutcome.noMatch("distributed-lock." + name + " is not set");
			}
		}
		for (String attribute : List.of("onByDefault", "offByDefault")) {
			for (String name : annotation.getStringArray(attribute)) {
				if (!LockValues.readSwitch(context.getEnvironment(), name).orElse(attribute.equals("onByDefault"))) {
					return ConditionOutcome.noMatch("distributed-lock." + name + " is false");
				}
			}
		}
		return ConditionOutcome.match("no property disables the feature");
	}

}
