package io.distributedlock.boot.autoconfigure.metrics;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

import io.distributedlock.LossReason;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;

/**
 * The meters of one lock name in one store.
 * <p>
 * All of them are registered at zero, because a counter that appears with its first
 * increment shows no increase to Prometheus.
 */
final class NameMeters {

	private final MeterRegistry registry;

	private final Tags tags;

	final LongAdder held = new LongAdder();

	final LongAdder waiting = new LongAdder();

	final Timer holdReleased;

	final Timer holdLost;

	final Counter releaseUnconfirmed;

	final Counter deadlocks;

	final Counter degraded;

	final Counter localHandoffs;

	final Counter remoteHandoffs;

	private final Timer[] acquire;

	private final Map<LossReason, Counter> lost = new EnumMap<>(LossReason.class);

	NameMeters(MeterRegistry registry, String store, String name) {
		this.registry = registry;
		this.tags = Tags.of("lock.name", name, "store", store);
		this.holdReleased = hold("released");
		this.holdLost = hold("lost");
		this.releaseUnconfirmed = Counter.builder("lock.release.unconfirmed")
			.description("Releases that the store did not confirm in time")
			.tags(this.tags)
			.register(registry);
		this.deadlocks = Counter.builder("lock.deadlocks")
			.description("Lock requests that failed because of a deadlock")
			.tags(this.tags)
			.register(registry);
		this.degraded = Counter.builder("lock.degraded")
			.description("Leases that were granted locally because the store was unavailable")
			.tags(this.tags)
			.register(registry);
		this.localHandoffs = handoffs("local");
		this.remoteHandoffs = handoffs("remote");
		for (LossReason reason : LossReason.values()) {
			this.lost.put(reason,
					Counter.builder("lock.lost")
						.description("Leases that were lost before their holder released them")
						.tags(this.tags)
						.tag("reason", reason.name().toLowerCase(Locale.ROOT))
						.register(registry));
		}
		gauge("lock.held", "Locks that this instance holds", this.held);
		gauge("lock.waiting", "Callers of this instance that wait for a lock", this.waiting);
		this.acquire = Stream.of(AcquireOutcome.values())
			.map((outcome) -> Timer.builder("lock.acquire")
				.description("Time from a lock request to its outcome")
				.tags(this.tags)
				.tag("outcome", outcome.tag())
				.register(registry))
			.toArray(Timer[]::new);
	}

	private Timer hold(String outcome) {
		return Timer.builder("lock.hold")
			.description("Time for which locks were held")
			.tags(this.tags)
			.tag("outcome", outcome)
			.register(this.registry);
	}

	private Counter handoffs(String type) {
		return Counter.builder("lock.handoffs")
			.description("Locks that were handed directly to the next waiting caller")
			.tags(this.tags)
			.tag("type", type)
			.register(this.registry);
	}

	private void gauge(String name, String description, LongAdder value) {
		// A sum that is read while others write may be off by a few for a moment, but
		// never should a graph show fewer than none.
		Gauge.builder(name, value, (adder) -> Math.max(0, adder.sum()))
			.description(description)
			.tags(this.tags)
			.strongReference(true)
			.register(this.registry);
	}

	Timer acquire(AcquireOutcome outcome) {
		return this.acquire[outcome.ordinal()];
	}

	Counter lost(LossReason reason) {
		Counter counter = this.lost.get(reason);
		if (counter == null) {
			throw new IllegalStateException("No counter is registered for the loss reason " + reason);
		}
		return counter;
	}

}
