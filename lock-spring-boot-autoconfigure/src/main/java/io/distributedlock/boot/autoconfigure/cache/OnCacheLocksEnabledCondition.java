package io.distributedlock.boot.autoconfigure.cache;

import org.springframework.boot.autoconfigure.condition.AllNestedConditions;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;

/**
 * Matches if locking and cache locks are both enabled. The two properties have different
 * defaults, and {@link ConditionalOnProperty} is not repeatable before Spring Boot 3.5.
 */
final class OnCacheLocksEnabledCondition extends AllNestedConditions {

	OnCacheLocksEnabledCondition() {
		super(ConfigurationPhase.PARSE_CONFIGURATION);
	}

	@ConditionalOnProperty(name = "distributed-lock.enabled", havingValue = "true", matchIfMissing = true)
	static final class LockingEnabled {

	}

	@ConditionalOnProperty(name = "distributed-lock.cache.enabled", havingValue = "true")
	static final class CacheLocksEnabled {

	}

}
