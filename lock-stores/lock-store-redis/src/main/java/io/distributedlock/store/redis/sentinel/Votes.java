package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * The last report of each Sentinel, and whether it still responds. Not thread-safe.
 */
final class Votes {

	/** Sentinels exchange their configuration every two seconds. */
	static final Duration SETTLING_TIME = Duration.ofSeconds(5);

	private final Map<String, Vote> votes = new TreeMap<>();

	/** When a Sentinel last named another server than before, or null if none has. */
	private @Nullable Long switchedAt;

	void put(String sentinel, SentinelReport report, long queriedAt, long now) {
		Vote last = this.votes.put(sentinel, new Vote(sentinel, report, queriedAt, null));
		if (last != null && !last.report().primary().equals(report.primary())) {
			this.switchedAt = now;
		}
	}

	void markSilent(String sentinel, long now) {
		this.votes.computeIfPresent(sentinel, (name, vote) -> vote.silent(now));
	}

	void markAllSilent(long now) {
		this.votes.replaceAll((name, vote) -> vote.silent(now));
	}

	List<Vote> all() {
		return List.copyOf(this.votes.values());
	}

	List<SentinelReport> responding() {
		return reports(Vote::responds);
	}

	/** Includes the Sentinels that have been silent for less than the settling time. */
	List<SentinelReport> recent(long now) {
		return reports((vote) -> vote.silentSince() == null || now - vote.silentSince() < SETTLING_TIME.toNanos());
	}

	private List<SentinelReport> reports(Predicate<Vote> filter) {
		return this.votes.values().stream().filter(filter).map(Vote::report).toList();
	}

	/** Returns whether the Sentinels have had time to learn of the latest change. */
	boolean areSettled(long now) {
		return this.switchedAt == null || now - this.switchedAt >= SETTLING_TIME.toNanos();
	}

	/**
	 * The state of one Sentinel.
	 *
	 * @param sentinel its address
	 * @param report its last report
	 * @param queriedAt when the query for that report was sent
	 * @param silentSince when a later query first failed, or null if none has
	 */
	record Vote(String sentinel, SentinelReport report, long queriedAt, @Nullable Long silentSince) {

		boolean responds() {
			return this.silentSince == null;
		}

		private Vote silent(long now) {
			return responds() ? new Vote(this.sentinel, this.report, this.queriedAt, now) : this;
		}

	}

}
