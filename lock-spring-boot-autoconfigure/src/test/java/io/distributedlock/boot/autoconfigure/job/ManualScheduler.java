package io.distributedlock.boot.autoconfigure.job;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;

import org.jspecify.annotations.Nullable;

import org.springframework.core.env.Environment;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * Follows triggers as Spring's schedulers do, but on the thread and the clock of the
 * test.
 */
class ManualScheduler extends ConcurrentTaskScheduler {

	private final List<Entry> entries = new ArrayList<>();

	private Instant now;

	ManualScheduler(Environment environment) {
		super(null);
		this.now = Instant.parse(environment.getProperty("start", "2030-06-03T11:00:00Z"));
		setClock(new ManualClock());
	}

	@Override
	public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
		this.entries.add(new Entry(task, trigger));
		return null;
	}

	/** Sets the clock, and runs each task that is due once. */
	void runAt(Instant time) {
		this.now = time;
		this.entries.stream().filter((entry) -> !entry.planned.isAfter(time)).toList().forEach(Entry::run);
	}

	/** Runs all tasks regardless of the clock, as after it was set back. */
	void runEarly() {
		this.entries.forEach(Entry::run);
	}

	Instant nextTrigger() {
		return this.entries.stream().map((entry) -> entry.planned).min(Instant::compareTo).orElseThrow();
	}

	List<Runnable> tasks() {
		return this.entries.stream().map((entry) -> entry.task).toList();
	}

	private final class Entry {

		private final Runnable task;

		private final Trigger trigger;

		private final SimpleTriggerContext context = new SimpleTriggerContext(getClock());

		private Instant planned;

		Entry(Runnable task, Trigger trigger) {
			this.task = task;
			this.trigger = trigger;
			this.planned = Objects.requireNonNull(trigger.nextExecution(this.context));
		}

		void run() {
			try {
				this.task.run();
			}
			finally {
				this.context.update(this.planned, ManualScheduler.this.now, ManualScheduler.this.now);
				this.planned = Objects.requireNonNull(this.trigger.nextExecution(this.context));
			}
		}

	}

	private final class ManualClock extends Clock {

		@Override
		public Instant instant() {
			return ManualScheduler.this.now;
		}

		@Override
		public ZoneId getZone() {
			return ZoneOffset.UTC;
		}

		@Override
		public Clock withZone(ZoneId zone) {
			return Clock.fixed(instant(), zone);
		}

	}

}
