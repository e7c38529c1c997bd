package io.distributedlock.engine.gate;

import java.util.concurrent.Executor;

import io.distributedlock.LockTenantResolver;
import io.distributedlock.engine.settings.EngineOptions;
import io.distributedlock.engine.stats.Listeners;
import io.distributedlock.engine.stats.Policies;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Timers;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of one engine have in common. There is one for each engine, so that two
 * parts are of the same engine if theirs is the same object.
 *
 * @param state whether callers are admitted and leases are renewed
 * @param clock what deadlines are compared with
 * @param overloads which keys were recently overloaded
 * @param timers does things later
 * @param options how the engine works
 * @param handoff how callers of this JVM hand locks to each other
 * @param listeners who is told what happens
 * @param policies what operators have decided about lock names
 * @param watchdog renews what is held
 * @param callbacks runs what belongs to callers and listeners, never on the store's
 * threads
 * @param losses tells of lost locks; a callback that hangs keeps back no others
 * @param tenantResolver supplies the tenant of a caller, or null if keys have no tenant
 */
public record EngineContext(EngineState state, Clock clock, Overloads overloads, Timers timers, EngineOptions options,
		HandoffRules handoff, Listeners listeners, Policies policies, Watchdog watchdog, Executor callbacks,
		Executor losses, @Nullable LockTenantResolver tenantResolver) {
}
