package io.distributedlock.application.deployment;

import java.time.LocalDate;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.RunOn;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * The scheduled jobs. Their triggers do not fire during a test. {@link Ticks} submits the
 * registered tasks to the scheduler instead, so it knows the tick of each run.
 */
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = Jobs.LOCK_AT_MOST_SECONDS + "s")
@Import(Jobs.Reports.class)
class Jobs {

	static final int MIN_HOLD_SECONDS = 1;

	static final int LOCK_AT_MOST_SECONDS = 20;

	private static final long DAY = 86_400_000;

	private final Reports reports;

	Jobs(Reports reports) {
		this.reports = reports;
	}

	@Scheduled(initialDelay = DAY, fixedRate = DAY)
	@DistributedLock(name = "plain-job", waitTime = "0s", onFailure = OnFailure.SKIP, runOn = RunOn.ONE_INSTANCE)
	public void plainJob() {
		Tick.runJob();
	}

	@Scheduled(initialDelay = DAY, fixedRate = DAY)
	@DistributedLock(name = "min-hold-job", waitTime = "0s", minHold = MIN_HOLD_SECONDS + "s",
			onFailure = OnFailure.SKIP)
	public void minHoldJob() {
		Tick.runJob();
	}

	@Scheduled(initialDelay = DAY, fixedRate = DAY)
	public void dateKeyJob() {
		this.reports.create(Tick.currentDate());
	}

	@Scheduled(initialDelay = DAY, fixedRate = DAY)
	@SchedulerLock(name = "job", lockAtLeastFor = MIN_HOLD_SECONDS + "s")
	public void shedlockJob() {
		Tick.runJob();
	}

	static class Reports {

		@DistributedLock(name = "date-key-job", key = "#day", waitTime = "0s", keepFor = "36h",
				onFailure = OnFailure.SKIP)
		public void create(LocalDate day) {
			Tick.runJob();
		}

	}

}
