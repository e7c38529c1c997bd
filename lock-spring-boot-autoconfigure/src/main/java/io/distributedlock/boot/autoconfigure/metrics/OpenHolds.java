package io.distributedlock.boot.autoconfigure.metrics;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import org.jspecify.annotations.Nullable;

/**
 * The gauges of holds that have not ended. They cost callers nothing: the engine is asked
 * when they are read, once for all gauges of a scrape.
 */
final class OpenHolds {

	private static final long SCRAPE = Duration.ofMillis(500).toNanos();

	private final MeterRegistry registry;

	private final Function<String, Duration> leakThresholds;

	private final Set<Name> names = ConcurrentHashMap.newKeySet();

	private volatile Supplier<List<HeldLock>> held = List::of;

	private volatile @Nullable Snapshot latest;

	OpenHolds(MeterRegistry registry, Function<String, Duration> leakThresholds) {
		this.registry = registry;
		this.leakThresholds = leakThresholds;
	}

	void watch(LockInspector inspector) {
		this.held = inspector::held;
	}

	void register(String store, String lock) {
		Name name = new Name(store, lock);
		this.names.add(name);
		gauge("lock.held.longest", "Longest current hold time of the locks that this instance holds", name,
				() -> longest(name));
		Duration threshold = this.leakThresholds.apply(lock);
		if (!threshold.isZero()) {
			gauge("lock.leak.threshold", "Hold time after which a lock is reported as a possible leak", name,
					threshold::toNanos);
		}
	}

	private void gauge(String meter, String description, Name name, Supplier<Number> nanos) {
		TimeGauge.builder(meter, nanos, TimeUnit.NANOSECONDS)
			.description(description)
			.tags("lock.name", name.lock, "store", name.store)
			.strongReference(true)
			.register(this.registry);
	}

	private long longest(Name wanted) {
		Snapshot snapshot = this.latest;
		if (snapshot == null || System.nanoTime() - snapshot.takenAt > SCRAPE) {
			Map<Name, Long> longest = new HashMap<>();
			for (HeldLock lock : this.held.get()) {
				Name name = new Name(lock.store(), lock.key().name());
				longest.merge(this.names.contains(name) ? name : new Name(lock.store(), LockMetrics.OTHER),
						lock.held().toNanos(), Math::max);
			}
			snapshot = new Snapshot(System.nanoTime(), longest);
			this.latest = snapshot;
		}
		return snapshot.longest.getOrDefault(wanted, 0L);
	}

	private record Name(String store, String lock) {
	}

	private record Snapshot(long takenAt, Map<Name, Long> longest) {
	}

}
