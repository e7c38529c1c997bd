package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import io.distributedlock.LockListener;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.engine.gate.HandoffRules;
import io.distributedlock.engine.settings.EngineOptions;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.Ticker;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@link LockEngine.Builder} that {@link EngineParts} are created from.
 *
 * @param stores the stores, at least one
 * @param defaultStore the name of the store for requests that specify none
 * @param defaults the default settings, all specified except possibly the store
 * @param locks the settings by lock name
 * @param entryNames returns the key in {@code locks} for a lock name
 * @param policies returns the policy of a lock name, or null if there are no policies
 * @param listeners the listeners of the application
 * @param options the intervals and limits of the engine
 * @param handoff the limits of local handoff
 * @param probeInterval the interval at which an unavailable store is probed, or null to
 * disable probes
 * @param ticker the clock for deadlines
 * @param tenantResolver supplies the tenant of a caller, or null if keys have no tenant
 */
record EngineConfiguration(List<LockStore> stores, String defaultStore, LockSettings defaults,
		Map<String, LockSettings> locks, UnaryOperator<String> entryNames,
		@Nullable Function<String, LockPolicy> policies, List<LockListener> listeners, EngineOptions options,
		HandoffRules handoff, @Nullable Duration probeInterval, Ticker ticker,
		@Nullable LockTenantResolver tenantResolver) {
}
