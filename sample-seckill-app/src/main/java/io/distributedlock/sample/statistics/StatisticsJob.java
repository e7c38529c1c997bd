package io.distributedlock.sample.statistics;

import java.time.LocalDate;

import io.distributedlock.spring.DistributedLock;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Looks for days without statistics. One instance runs each trigger, and a later trigger
 * takes over the work of an instance that has died.
 */
@Component
class StatisticsJob {

	private static final int DAYS_TO_CATCH_UP = 3;

	private final StatisticsService statistics;

	StatisticsJob(StatisticsService statistics) {
		this.statistics = statistics;
	}

	@Scheduled(cron = "${seckill.statistics-cron}")
	@DistributedLock(name = "statistics-job")
	public void catchUp() {
		LocalDate today = StatisticsService.openDay();
		today.minusDays(DAYS_TO_CATCH_UP)
			.datesUntil(today)
			.filter((day) -> this.statistics.find(day).isEmpty())
			.forEach(this.statistics::compute);
	}

}
