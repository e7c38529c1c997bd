package io.distributedlock.boot.autoconfigure.metrics;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockInspector;
import io.distributedlock.hook.StoreActivity;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one store.
 */
final class StoreMeters {

	private final MeterRegistry registry;

	private final String store;

	final Counter renewed;

	final Counter refused;

	final Counter failed;

	private final Map<String, NameMeters> names = new ConcurrentHashMap<>();

	private final OpenHolds holds;

	StoreMeters(MeterRegistry registry, String store, OpenHolds holds) {
		this.holds = holds;
		this.registry = registry;
		this.store = store;
		this.renewed = renewals("renewed");
		this.refused = renewals("refused");
		this.failed = renewals("failed");
	}

	/** Registers what the engine counts itself. */
	void watch(LockInspector inspector) {
		FunctionTimer
			.builder("lock.store.commands", inspector, (engine) -> activity(engine).answered(),
					(engine) -> activity(engine).totalTime().toNanos(), TimeUnit.NANOSECONDS)
			.description("Acquire, renew and release commands that the store responded to")
			.tag("store", this.store)
			.register(this.registry);
		FunctionCounter.builder("lock.store.failures", inspector, (engine) -> activity(engine).failed())
			.description("Store commands that failed or timed out")
			.tag("store", this.store)
			.register(this.registry);
		TimeGauge
			.builder("lock.store.outage", inspector, TimeUnit.NANOSECONDS,
					(engine) -> Objects.requireNonNullElse(activity(engine).outage(), Duration.ZERO).toNanos())
			.description("Time for which the store has been unavailable")
			.tag("store", this.store)
			.register(this.registry);
	}

	private StoreActivity activity(LockInspector inspector) {
		return inspector.storeActivity()
			.stream()
			.filter((each) -> each.store().equals(this.store))
			.findFirst()
			.orElseThrow();
	}

	private Counter renewals(String outcome) {
		return Counter.builder("lock.renewals")
			.description("Renewals of lock records, by outcome")
			.tag("store", this.store)
			.tag("outcome", outcome)
			.register(this.registry);
	}

	@Nullable NameMeters find(String name) {
		return this.names.get(name);
	}

	NameMeters of(String name) {
		return this.names.computeIfAbsent(name, (lock) -> {
			this.holds.register(this.store, lock);
			return new NameMeters(this.registry, this.store, lock);
		});
	}

}
