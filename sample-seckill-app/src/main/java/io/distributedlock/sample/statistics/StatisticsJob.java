package io.distributedlock.sample.statistics;

import java.time.LocalDate;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Looks for days without statistics, on every instance and more often than once a day.
 * That is how the work of an instance that has died is taken over.
 */
@Component
class StatisticsJob {

	private static final int DAYS_TO_CATCH_UP = 3;

	private final StatisticsService statistics;

	StatisticsJob(StatisticsService statistics) {
		this.statistics = statistics;
	}

	@Scheduled(cron = "${seckill.statistics-cron}")
	void catchUp() {
		LocalDate today = StatisticsService.openDay();
		today.minusDays(DAYS_TO_CATCH_UP)
			.datesUntil(today)
			.filter((day) -> this.statistics.find(day).isEmpty())
			.forEach(this.statistics::compute);
	}

}
