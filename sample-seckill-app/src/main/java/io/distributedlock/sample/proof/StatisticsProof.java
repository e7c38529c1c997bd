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

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.stereotype.Component;

/**
 * Makes up purchases for a day, takes its report away, and lets the job take a while.
 * With the lock the instances' own schedulers find the work. Without, the job is called
 * once on each instance, for a day that the schedulers leave alone.
 */
@Component
class StatisticsProof implements Proof {

	private static final String LOCK = "daily-statistics";

	private static final String TABLE = "daily_statistics";

	private static final String REPORTS = "SELECT count(*) FROM daily_statistics WHERE day = :day";

	/** Longer than the pause of the schedulers, so that each of them comes. */
	private static final Duration JOB_TIME = Duration.ofMillis(1500);

	private final DataSource database;

	private final LockTemplate locks;

	StatisticsProof(DataSource database, LockTemplate locks) {
		this.database = database;
		this.locks = locks;
	}

	@Override
	public String name() {
		return "statistics";
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException, SQLException {
		LocalDate day = LocalDate.now(ZoneOffset.UTC).minusDays(trial.isUnlocked() ? 30 : 2);
		List<Future<?>> calls;
		Map<Integer, Long> skipsBefore;
		try (SlowTable reports = new SlowTable(this.database, TABLE)) {
			skipsBefore = this.locks.execute(LockRequest.of(LOCK), (lease) -> {
				Map<Integer, Long> skips = skips(trial);
				makeDue(trial, day);
				reports.holdWrites();
				return skips;
			});
			calls = trial.begin(trial.isUnlocked() ? trial.balancer().instances() : 0,
					(turn) -> trial.balancer().send(turn, "PUT", "/api/statistics/" + day).expect(200));
			reports.delayFirstStatement(trial, JOB_TIME);
		}
		trial.join(calls);
		trial.await(() -> number(trial, day, REPORTS) > 0);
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

	private void makeDue(Trial trial, LocalDate day) {
		trial.sql("DELETE FROM purchase WHERE product_id = 'proof of statistics'").update();
		trial.sql("""
				INSERT INTO purchase (product_id, user_id, created_at)
				SELECT 'proof of statistics', 'user-' || n, :noon FROM generate_series(1, :size) n
				""").param("noon", day.atTime(12, 0).atOffset(ZoneOffset.UTC)).update();
		trial.sql("DELETE FROM daily_statistics WHERE day = :day").param("day", day).update();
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
