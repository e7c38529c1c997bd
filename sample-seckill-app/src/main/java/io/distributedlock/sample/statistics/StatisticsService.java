package io.distributedlock.sample.statistics;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * Sums up the purchases of a day (UTC). The day is the lock's key, and a successful run
 * keeps that key, so an instance that comes later skips the job.
 */
@Service
class StatisticsService {

	private static final String LOCK = "daily-statistics";

	/** For purchases that were under way at midnight, and for clocks that differ. */
	private static final Duration SETTLING_TIME = Duration.ofMinutes(5);

	private final JdbcClient jdbc;

	private final Fence fence;

	StatisticsService(JdbcClient jdbc, Fence fence) {
		this.jdbc = jdbc;
		this.fence = fence;
	}

	/** Returns the first day that may still get purchases. */
	static LocalDate openDay() {
		return LocalDate.ofInstant(Instant.now().minus(SETTLING_TIME), ZoneOffset.UTC);
	}

	@Transactional
	@DistributedLock(name = LOCK, key = "#day", waitTime = "0s", keepFor = "36h", onFailure = OnFailure.SKIP)
	public void compute(LocalDate day) {
		this.fence.enter(LOCK, day);
		// The kept key expires, and the store can lose it.
		if (find(day).isPresent()) {
			return;
		}
		OffsetDateTime begin = day.atStartOfDay().atOffset(ZoneOffset.UTC);
		this.jdbc.sql("""
				INSERT INTO daily_statistics (day, orders, buyers)
				SELECT ?, count(*), count(DISTINCT user_id) FROM purchase WHERE created_at >= ? AND created_at < ?
				""").params(day, begin, begin.plusDays(1)).update();
	}

	public Optional<Statistics> find(LocalDate day) {
		return this.jdbc.sql("SELECT * FROM daily_statistics WHERE day = ? LIMIT 1")
			.param(day)
			.query(Statistics.class)
			.optional();
	}

	record Statistics(LocalDate day, long orders, long buyers) {
	}

}
