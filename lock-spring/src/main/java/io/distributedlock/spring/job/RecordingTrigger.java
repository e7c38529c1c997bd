package io.distributedlock.spring.job;

import java.time.Clock;
import java.time.Instant;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * Records the times that a cron trigger returns to its scheduler. They are equal on all
 * instances, unlike the times at which the runs start. Several can be pending, because a
 * scheduler with a thread per run requests the next time before the run has started.
 */
final class RecordingTrigger extends CronTrigger {

	private final CronTrigger delegate;

	// Guarded by this, like the field below.
	private final NavigableSet<Instant> pending = new TreeSet<>();

	private @Nullable Instant previous;

	private volatile Clock clock = Clock.systemDefaultZone();

	RecordingTrigger(CronTrigger delegate) {
		super(delegate.getExpression());
		this.delegate = delegate;
	}

	@Override
	public synchronized @Nullable Instant nextExecution(TriggerContext context) {
		this.clock = context.getClock();
		Instant time = this.delegate.nextExecution(context);
		if (time != null) {
			this.pending.add(time);
		}
		return time;
	}

	/**
	 * Returns the time for which the starting run was planned. If the scheduler has not
	 * requested a time, as in a test, each run stands for the next trigger.
	 */
	synchronized Instant start() {
		Instant time = this.pending.pollFirst();
		if (time == null) {
			time = after(Objects.requireNonNullElseGet(this.previous, this.clock::instant));
		}
		this.previous = time;
		return time;
	}

	/**
	 * Returns the given trigger, or the latest one that has become due since. A late run
	 * therefore never claims a trigger whose marker has expired.
	 */
	Instant latest(Instant trigger) {
		Instant now = this.clock.instant();
		Instant latest = trigger;
		for (Instant next = after(latest); next.isAfter(latest) && !next.isAfter(now); next = after(latest)) {
			latest = next;
		}
		return latest;
	}

	/**
	 * Returns the trigger after the given time, or that time if there is none.
	 */
	Instant after(Instant time) {
		SimpleTriggerContext context = new SimpleTriggerContext(this.clock);
		context.update(time, time, time);
		return Objects.requireNonNullElse(this.delegate.nextExecution(context), time);
	}

}
