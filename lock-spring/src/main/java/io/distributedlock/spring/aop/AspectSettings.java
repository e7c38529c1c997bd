package io.distributedlock.spring.aop;

import java.util.function.Function;

import io.distributedlock.LockSettings;
import io.distributedlock.policy.ConfiguredSettings;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.jspecify.annotations.Nullable;

/**
 * How {@link DistributedLock @DistributedLock} behaves in an application.
 *
 * @param enabled false to run all methods without a lock
 * @param defaults what holds where neither the annotation nor the lock's entry in the
 * configuration says anything; all given but perhaps the store
 * @param byName gives the settings that the configuration has for a lock name, perhaps
 * all open; they win over the annotation
 * @param onActiveTransaction what happens when a transaction was begun outside of the
 * method
 * @param forgetEarlierReads whether a call is refused that would read, in such a
 * transaction, what was committed before it got its lock
 * @param defaultName the name of locks that have a key and no name, or null to name them
 * after their method
 */
public record AspectSettings(boolean enabled, LockSettings defaults, Function<String, LockSettings> byName,
		OnActiveTransaction onActiveTransaction, boolean forgetEarlierReads, @Nullable String defaultName) {

	public ConfiguredSettings configured() {
		return new ConfiguredSettings(this.defaults, this.byName);
	}

}
