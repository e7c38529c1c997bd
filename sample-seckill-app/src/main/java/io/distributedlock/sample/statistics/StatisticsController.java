package io.distributedlock.sample.statistics;

import java.time.LocalDate;

import io.distributedlock.sample.shop.InvalidRequestException;
import io.distributedlock.sample.shop.ShopException;

import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Daily statistics over HTTP.
 */
@RestController
@RequestMapping("/api/statistics/{day}")
class StatisticsController {

	private final StatisticsService statistics;

	StatisticsController(StatisticsService statistics) {
		this.statistics = statistics;
	}

	@GetMapping
	StatisticsService.Statistics find(@PathVariable LocalDate day) {
		return this.statistics.find(past(day))
			.orElseThrow(() -> new ShopException.NotFound("a report for", day.toString()));
	}

	/** Runs the job by hand; 202 if somebody else is at it. */
	@PutMapping
	ResponseEntity<StatisticsService.Statistics> compute(@PathVariable LocalDate day) {
		this.statistics.compute(past(day));
		return this.statistics.find(day).map(ResponseEntity::ok).orElseGet(() -> ResponseEntity.accepted().build());
	}

	private static LocalDate past(LocalDate day) {
		if (day.isBefore(LocalDate.EPOCH) || !day.isBefore(StatisticsService.openDay())) {
			throw new InvalidRequestException(
					"The day must be from 1970-01-01 to " + StatisticsService.openDay().minusDays(1) + ".");
		}
		return day;
	}

}
