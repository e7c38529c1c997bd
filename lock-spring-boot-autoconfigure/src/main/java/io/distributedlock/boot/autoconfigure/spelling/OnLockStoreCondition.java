package io.distributedlock.boot.autoconfigure.spelling;

import java.util.Locale;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Decides for {@link ConditionalOnLockStore}.
 */
class OnLockStoreCondition extends SpringBootCondition {

	private static final String MEMORY = "memory";

	private static final String REDIS = "redis";

	private static final String NODES = "distributed-lock.redlock.nodes";

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		Map<String, @Nullable Object> attributes = metadata
			.getAnnotationAttributes(ConditionalOnLockStore.class.getName());
		String name = (attributes != null) ? String.valueOf(attributes.get("value")) : "";
		return outcome(name, context.getEnvironment(),
				ConditionMessage.forCondition(ConditionalOnLockStore.class, name));
	}

	private static ConditionOutcome outcome(String name, Environment environment, ConditionMessage.Builder message) {
		String enabled = "distributed-lock." + name + ".enabled";
		@Nullable Boolean decided = LockValues.readSwitch(environment, name + ".enabled").orElse(null);
		if (decided != null) {
			return new ConditionOutcome(decided, message.because(enabled + " is " + decided));
		}
		Binder properties = Binder.get(environment);
		String store = properties.bind("distributed-lock.store", String.class)
			.orElse("")
			.trim()
			.toLowerCase(Locale.ROOT);
		if (name.equals(MEMORY) != store.equals(MEMORY)) {
			return ConditionOutcome
				.noMatch(message.because("distributed-lock.store is " + (store.isEmpty() ? "not set" : store)));
		}
		if (name.equals(REDIS) && !store.equals(REDIS) && LockValues.hasElements(environment, NODES)
				&& properties.bind("distributed-lock.redis.url", String.class).orElse("").isBlank()) {
			return ConditionOutcome
				.noMatch(message.because(NODES + " is set, and distributed-lock.store is not redis"));
		}
		return ConditionOutcome.match(message.because("no property disables the store"));
	}

}
