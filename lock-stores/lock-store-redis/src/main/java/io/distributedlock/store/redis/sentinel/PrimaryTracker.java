package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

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

	/** Shorter than the pause of a new primary, which begins after it has been named. */
	static final Duration CONFIRMATION_VALIDITY = Duration.ofMillis(1250);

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

	/** When the last report of each Sentinel arrived. */
	private final Map<String, Long> reportedAt = new HashMap<>();

	/** The latest time at which a majority had named the primary, or null. */
	private volatile @Nullable Long majorityAt;

	private volatile int replicas;

	private volatile boolean monitored;

	private long epoch = SentinelReport.NO_EPOCH;

	/** When a Sentinel last named the current primary. */
	private long confirmedAt;

	/** When a Sentinel last named another server than before, or null if none has. */
	private @Nullable Long switchedAt;

	private volatile @Nullable String disagreement;

	private volatile Term term = new Term(null, true);

	Term current() {
		return this.term;
	}

	public @Nullable String disagreement() {
		return this.disagreement;
	}

	/**
	 * Returns the highest number of replicas that a Sentinel knows of the primary.
	 */
	public int replicas() {
		return this.replicas;
	}

	/**
	 * Returns whether a majority of the Sentinels has just named the primary. Without
	 * Sentinels, that is always the case.
	 */
	public boolean isConfirmed(long now) {
		Long at = this.majorityAt;
		return !this.monitored || (at != null && now - at < CONFIRMATION_VALIDITY.toNanos());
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
				this.reportedAt.put(sentinel, now);
				if (previous != null && !previous.primary().equals(report.primary())) {
					this.switchedAt = now;
				}
				if (primary == null || (!report.primary().equals(primary)
						&& (report.epoch() > this.epoch || hasSwitched(previous, report, primary)
								|| isUndisputed(report, sentinels, now) || isElected(report, sentinels, now)))) {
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
			countConfirmations(primary, sentinels, now);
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

	private void countConfirmations(RedisNode primary, int sentinels, long now) {
		List<Long> ages = new ArrayList<>();
		int mostReplicas = 0;
		for (Map.Entry<String, SentinelReport> last : this.history.entrySet()) {
			if (last.getValue().primary().equals(primary)) {
				ages.add(now - this.reportedAt.getOrDefault(last.getKey(), now));
				mostReplicas = Math.max(mostReplicas, last.getValue().replicas());
			}
		}
		Collections.sort(ages);
		this.majorityAt = (ages.size() > sentinels / 2) ? now - ages.get(sentinels / 2) : null;
		this.replicas = mostReplicas;
		this.monitored = true;
	}

	/**
	 * Detects a failover without comparing with the known epoch, which may be unreadable
	 * or may stem from Sentinels that have since been set up again.
	 */
	private boolean hasSwitched(@Nullable SentinelReport previous, SentinelReport report, RedisNode primary) {
		return previous != null && previous.primary().equals(primary) && previous.epoch() <= report.epoch()
				&& this.reports.values().stream().allMatch((other) -> other.epoch() <= report.epoch())
				&& (report.epoch() == SentinelReport.NO_EPOCH
						|| this.reports.values().stream().noneMatch(report::disputes));
	}

	/**
	 * Detects Sentinels that were set up again with another primary and a lower epoch.
	 */
	private boolean isUndisputed(SentinelReport report, int sentinels, long now) {
		return now - this.confirmedAt >= LONGEST_DISAGREEMENT.toNanos() && this.reports.size() > sentinels / 2
				&& this.reports.values()
					.stream()
					.allMatch((other) -> other.primary().equals(report.primary()) || isOutvoted(other));
	}

	/** Without epochs, only a lasting majority shows that a report is not outdated. */
	private boolean isElected(SentinelReport report, int sentinels, long now) {
		long votes = this.reports.size() - this.reports.values().stream().filter(report::disputes).count();
		return report.epoch() == this.epoch && !isOutvoted(report)
				&& (this.epoch != SentinelReport.NO_EPOCH || (isSettled(now) && votes > sentinels / 2));
	}

	private boolean isSettled(long now) {
		return this.switchedAt == null || now - this.switchedAt >= LONGEST_DISAGREEMENT.toNanos();
	}

	// The highest epoch wins, then the most votes, then the lowest address. A Sentinel
	// that stops responding keeps its vote, so that a timeout does not move the locks.
	private boolean isOutvoted(SentinelReport report) {
		Comparator<SentinelReport> rank = Comparator
			.comparingLong((SentinelReport vote) -> this.history.values().stream().filter(vote::disputes).count())
			.thenComparing((vote) -> vote.primary().asString());
		Predicate<SentinelReport> better = (other) -> rank.compare(other, report) < 0;
		return report.epoch() != SentinelReport.NO_EPOCH
				&& (this.reports.values().stream().anyMatch((other) -> other.epoch() > report.epoch())
						|| this.history.values().stream().filter(report::disputes).anyMatch(better));
	}

	private void confirm(String sentinel, SentinelReport report, long now) {
		this.epoch = Math.max(this.epoch, report.epoch());
		if (!isOutvoted(report)) {
			this.confirmedAt = now;
			this.disagreement = this.reports.entrySet()
				.stream()
				.filter((other) -> isSettled(now) && report.disputes(other.getValue()))
				.map((other) -> ("The Sentinel at %s names %s as the primary, but locks use %s, which others name. Instances"
						+ " that reach different Sentinels can hold the same lock. On that Sentinel, run SENTINEL REMOVE and"
						+ " SENTINEL MONITOR with the latter address. If these are two servers, attach the first with REPLICAOF.")
					.formatted(other.getKey(), other.getValue().primary(), report.primary()))
				.findFirst()
				.orElse(null);
		}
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
