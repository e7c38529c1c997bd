package io.distributedlock.sample.proof;

import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

import javax.sql.DataSource;

import org.springframework.stereotype.Component;

/**
 * Creates purchases for a day that the schedulers leave alone, and slows the job down.
 * Every instance calls the job concurrently, and once more after it has completed.
 */
@Component
class StatisticsProof implements Proof {

	private static final String LOCK = "daily-statistics";

	private static final String TABLE = "daily_statistics";

	private static final String REPORTS = "SELECT count(*) FROM daily_statistics WHERE day = :day";

	/** Long enough that the calls of all instances overlap. */
	private static final Duration JOB_TIME = Duration.ofMillis(1500);

	private final DataSource database;

	StatisticsProof(DataSource database) {
		this.database = database;
	}

	@Override
	public String name() {
		return "statistics";
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException, SQLException {
		LocalDate day = dayWithoutReport(trial);
		addPurchases(trial, day);
		Map<Integer, Long> skipsBefore = skips(trial);
		int instances = trial.balancer().instances();
		Trial.Call job = (turn) -> trial.balancer().send(turn, "PUT", "/api/statistics/" + day).expect(200, 202);
		List<Future<?>> calls;
		try (SlowTable reports = new SlowTable(this.database, TABLE)) {
			reports.holdWrites();
			calls = trial.begin(instances, job);
			reports.delayFirstStatement(trial, JOB_TIME);
		}
		trial.join(calls);
		trial.storm(instances, job);
		long runs = number(trial, day, REPORTS);
		long purchases = number(trial, day,
				"SELECT count(*) FROM purchase WHERE (created_at AT TIME ZONE 'UTC')::date = :day");
		long skipped = skips(trial).entrySet()
			.stream()
			.mapToLong((now) -> now.getValue() - skipsBefore.getOrDefault(now.getKey(), now.getValue()))
			.sum();
		return Finding.of((runs == 1) ? "The job ran once" : Finding.text("The job ran %,d times", runs),
				Figure.expecting(1, "Reports for the day", runs), Figure.of("Skipped executions", skipped),
				Figure.of("Purchases", purchases), Figure.expecting(purchases, "Purchases reported",
						number(trial, day, "SELECT coalesce(sum(orders), 0) FROM daily_statistics WHERE day = :day")));
	}

	/** Each run needs a new day, because not every store can clear a kept key. */
	private static LocalDate dayWithoutReport(Trial trial) {
		return trial.sql("""
				SELECT current_date - age FROM generate_series(30, 10000) age
				WHERE current_date - age NOT IN (SELECT day FROM daily_statistics) ORDER BY random() LIMIT 1
				""").query(LocalDate.class).single();
	}

	private void addPurchases(Trial trial, LocalDate day) {
		trial.sql("DELETE FROM purchase WHERE product_id = 'proof of statistics'").update();
		trial.sql("""
				INSERT INTO purchase (product_id, user_id, created_at)
				SELECT 'proof of statistics', 'user-' || n, :noon FROM generate_series(1, :size) n
				""").param("noon", day.atTime(12, 0).atOffset(ZoneOffset.UTC)).update();
	}

	/** Returns how often each instance has been refused the lock of the job. */
	private Map<Integer, Long> skips(Trial trial) {
		Map<Integer, Long> skips = new HashMap<>();
		if (!trial.isUnlocked()) {
			trial.balancer()
				.askEach("/actuator/locks")
				.forEach((port, answer) -> skips.put(port,
						answer.expect(200)
							.json()
							.get("statistics")
							.valueStream()
							.filter((lock) -> lock.get("name").asString().equals(LOCK))
							.mapToLong((lock) -> lock.get("refused").asLong())
							.sum()));
		}
		return skips;
	}

	private static long number(Trial trial, LocalDate day, String sql) {
		return trial.sql(sql).param("day", day).query(Long.class).single();
	}

}
