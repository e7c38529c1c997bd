package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

import io.distributedlock.store.redis.client.PrimarySource.Term;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Decides which server is the primary when Sentinels disagree (rule R16). One tracker
 * lives as long as the store, so a store that is suspended and resumed does not return to
 * a former primary either.
 * <p>
 * Safe because every transition happens in {@link #update} under the mutex. The result is
 * published in one volatile field.
 */
public final class PrimaryTracker {

	/**
	 * A promotion takes about a second. If it is stuck, the Sentinel needs minutes to
	 * abort it, and the server remains the primary.
	 */
	static final Duration LONGEST_PAUSE = Duration.ofSeconds(3);

	/** Sentinels exchange their configuration every two seconds. */
	static final Duration LONGEST_DISAGREEMENT = Duration.ofSeconds(5);

	private final ReentrantLock mutex = new ReentrantLock();

	/** The last report of each Sentinel that responds. */
	private final Map<String, SentinelReport> reports = new HashMap<>();

	/** The last report of each Sentinel, also if it has stopped responding since. */
	private final Map<String, SentinelReport> history = new HashMap<>();

	/**
	 * When each Sentinel began to promote a replica of the current primary. The entry of
	 * a Sentinel that stops responding remains, because the promotion may continue.
	 */
	private final Map<String, Long> promotions = new HashMap<>();

	private long epoch = SentinelReport.NO_EPOCH;

	/** When a Sentinel last named the current primary. */
	private long confirmedAt;

	/** When the primary last changed, or null if it is still the first one reported. */
	private @Nullable Long changedAt;

	private volatile Term term = new Term(null, true);

	Term current() {
		return this.term;
	}

	/**
	 * Processes the outcome of a query.
	 * @param sentinel which Sentinel was queried
	 * @param report its report, or null if it has none
	 * @param sentinels how many Sentinels are configured
	 * @param now the value of {@link System#nanoTime()}
	 * @return the change of term, or null if the term continues
	 */
	@Nullable Change update(String sentinel, @Nullable SentinelReport report, int sentinels, long now) {
		this.mutex.lock();
		try {
			Term before = this.term;
			RedisNode primary = before.primary();
			this.reports.remove(sentinel);
			if (report != null) {
				SentinelReport previous = this.history.put(sentinel, report);
				this.reports.put(sentinel, report);
				if (primary == null || (!report.primary().equals(primary) && (report.epoch() > this.epoch
						|| hasSwitched(previous, report, primary) || isUndisputed(report, sentinels, now)
						|| isMajorityWithoutEpochs(report, sentinels, now)))) {
					this.changedAt = (primary != null) ? Long.valueOf(now) : null;
					primary = report.primary();
					this.epoch = report.epoch();
					this.promotions.clear();
				}
				if (report.primary().equals(primary)) {
					confirm(sentinel, report, now);
				}
			}
			if (primary == null) {
				return null;
			}
			boolean paused = this.promotions.values()
				.stream()
				.anyMatch((since) -> now - since < LONGEST_PAUSE.toNanos());
			if (primary.equals(before.primary()) && paused == before.paused()) {
				return null;
			}
			this.term = new Term(primary, paused);
			return new Change(before, this.term);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Detects a failover without comparing with the known epoch, which may be unreadable
	 * or may stem from Sentinels that have since been set up again.
	 */
	private boolean hasSwitched(@Nullable SentinelReport previous, SentinelReport report, RedisNode primary) {
		return previous != null && previous.primary().equals(primary) && previous.epoch() <= report.epoch()
				&& this.reports.values().stream().allMatch((other) -> other.epoch() <= report.epoch());
	}

	/**
	 * Detects Sentinels that were set up again with another primary and a lower epoch.
	 */
	private boolean isUndisputed(SentinelReport report, int sentinels, long now) {
		return now - this.confirmedAt >= LONGEST_DISAGREEMENT.toNanos() && this.reports.size() > sentinels / 2
				&& this.reports.values().stream().allMatch((other) -> other.primary().equals(report.primary()));
	}

	/**
	 * Detects that an outdated Sentinel was followed. Directly after a change, the
	 * majority may itself be outdated.
	 */
	private boolean isMajorityWithoutEpochs(SentinelReport report, int sentinels, long now) {
		return this.epoch == SentinelReport.NO_EPOCH
				&& (this.changedAt == null || now - this.changedAt >= LONGEST_DISAGREEMENT.toNanos())
				&& this.reports.values()
					.stream()
					.filter((other) -> other.primary().equals(report.primary()))
					.count() > sentinels / 2;
	}

	private void confirm(String sentinel, SentinelReport report, long now) {
		this.epoch = Math.max(this.epoch, report.epoch());
		this.confirmedAt = now;
		if (report.promoting()) {
			this.promotions.putIfAbsent(sentinel, now);
		}
		else {
			this.promotions.remove(sentinel);
		}
	}

	/**
	 * Discards the reports, because the Sentinels are no longer queried.
	 */
	void discardReports() {
		this.mutex.lock();
		try {
			this.reports.clear();
			this.promotions.clear();
		}
		finally {
			this.mutex.unlock();
		}
	}

	record Change(Term ended, Term next) {
	}

}
