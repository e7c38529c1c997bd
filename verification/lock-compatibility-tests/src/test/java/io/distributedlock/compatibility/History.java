package io.distributedlock.compatibility;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What all instances held, and what was wrong with it.
 */
final class History {

	private final Map<String, List<Hold>> byKey;

	History(List<Hold> holds) {
		this.byKey = holds.stream()
			.sorted(Comparator.comparingLong(Hold::since))
			.collect(Collectors.groupingBy(Hold::key, TreeMap::new, Collectors.toList()));
	}

	/**
	 * Returns how often each key went from one instance to another.
	 * @return numbers by key
	 */
	Map<String, Long> changes() {
		Map<String, Long> changes = new TreeMap<>();
		this.byKey.forEach((key, holds) -> {
			long count = 0;
			for (int i = 1; i < holds.size(); i++) {
				count += holds.get(i).instance().equals(holds.get(i - 1).instance()) ? 0 : 1;
			}
			changes.put(key, count);
		});
		return changes;
	}

	/**
	 * Returns the holds that should not have been.
	 * @return one line for each; empty if there was none
	 */
	List<String> faults() {
		List<String> faults = new ArrayList<>();
		this.byKey.values().forEach((holds) -> {
			List<Hold> running = new ArrayList<>();
			Tokens tokens = new Tokens();
			for (Hold hold : holds) {
				running.removeIf((other) -> other.until() <= hold.since() && tokens.add(other));
				if (!hold.kind().goesWith(running)) {
					faults.add(hold + " began beside " + running);
				}
				if (!tokens.mayBeFollowedBy(hold)) {
					faults.add(hold + " began after one with a token that shuts it out");
				}
				if (hold.kind() == Kind.PERMIT && running.stream().anyMatch((other) -> other.token() == hold.token())) {
					faults.add(hold + " has the token of one of " + running);
				}
				running.add(hold);
			}
		});
		return faults;
	}

	/**
	 * The tokens of the holds of a key that have ended.
	 */
	private static final class Tokens {

		/** The instance that has used the token of a permit. */
		private final Map<Long, String> ofPermits = new HashMap<>();

		private long highest;

		private long highestOfWriters;

		boolean add(Hold ended) {
			this.highest = Math.max(this.highest, ended.token());
			if (ended.kind() == Kind.PERMIT) {
				this.ofPermits.put(ended.token(), ended.instance());
			}
			else if (ended.kind() != Kind.READ) {
				this.highestOfWriters = Math.max(this.highestOfWriters, ended.token());
			}
			return true;
		}

		boolean mayBeFollowedBy(Hold next) {
			return switch (next.kind()) {
				case PLAIN, FAIR, WRITE -> next.token() > this.highest;
				case READ -> next.token() >= this.highestOfWriters;
				case PERMIT -> this.ofPermits.getOrDefault(next.token(), next.instance()).equals(next.instance());
			};
		}

	}

}
