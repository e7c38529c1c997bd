package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The length of a random search. By default, it has a fixed seed and a fixed number of
 * rounds. With the system property {@code lock.test.search-seconds}, it has a new seed
 * and lasts for that time.
 */
final class SearchLength {

	private final long seconds = Long.getLong("lock.test.search-seconds", 0);

	private final long start = System.nanoTime();

	private final long firstSeed = (this.seconds > 0) ? Seeds.fresh() : Seeds.fixed(1);

	private final AtomicLong started = new AtomicLong();

	private final int quickRounds;

	SearchLength(int quickRounds) {
		this.quickRounds = quickRounds;
	}

	/** Returns the seed of the next round, or empty if the search is complete. */
	OptionalLong nextSeed() {
		long round = this.started.getAndIncrement();
		boolean continues = (this.seconds > 0) ? elapsedSeconds() < this.seconds : round < this.quickRounds;
		return continues ? OptionalLong.of(this.firstSeed + round) : OptionalLong.empty();
	}

	void report(String result) {
		System.out.println(result + " in " + elapsedSeconds() + " s");
	}

	private long elapsedSeconds() {
		return Duration.ofNanos(System.nanoTime() - this.start).toSeconds();
	}

	static <T> T pick(SplittableRandom random, List<T> choices) {
		return choices.get(random.nextInt(choices.size()));
	}

}
