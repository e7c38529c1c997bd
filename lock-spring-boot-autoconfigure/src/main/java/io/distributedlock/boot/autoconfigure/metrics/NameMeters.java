package io.distributedlock.boot.autoconfigure.metrics;

import java.util.Locale;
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

	private final Counter[] lost;

	NameMeters(MeterRegistry registry, String store, String name) {
		this.registry = registry;
		this.tags = Tags.of("lock.name", name, "store", store);
		this.holdReleased = hold("released");
		this.holdLost = hold("lost");
		this.releaseUnconfirmed = counter("lock.release.unconfirmed",
				"Releases that the store did not confirm in time");
		this.deadlocks = counter("lock.deadlocks", "Lock requests that failed because of a deadlock");
		this.degraded = counter("lock.degraded", "Leases that were granted locally because the store was unavailable");
		this.localHandoffs = handoffs("local");
		this.remoteHandoffs = handoffs("remote");
		this.lost = Stream.of(LossReason.values())
			.map((reason) -> counter("lock.lost", "Leases that were lost before their holder released them", "reason",
					reason.name().toLowerCase(Locale.ROOT)))
			.toArray(Counter[]::new);
		gauge("lock.held", "Locks that this instance holds", this.held);
		gauge("lock.waiting", "Callers of this instance that wait for a lock", this.waiting);
		this.acquire = Stream.of(AcquireOutcome.values())
			.map((outcome) -> timer("lock.acquire", "Time from a lock request to its outcome", outcome.tag()))
			.toArray(Timer[]::new);
	}

	private Timer hold(String outcome) {
		return timer("lock.hold", "Time for which locks were held", outcome);
	}

	private Counter handoffs(String type) {
		return counter("lock.handoffs", "Locks that were handed directly to the next waiting caller", "type", type);
	}

	private Counter counter(String name, String description, String... moreTags) {
		return Counter.builder(name).description(description).tags(this.tags).tags(moreTags).register(this.registry);
	}

	private Timer timer(String name, String description, String outcome) {
		return Timer.builder(name)
			.description(description)
			.tags(this.tags)
			.tag("outcome", outcome)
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
		return this.lost[reason.ordinal()];
	}

}
