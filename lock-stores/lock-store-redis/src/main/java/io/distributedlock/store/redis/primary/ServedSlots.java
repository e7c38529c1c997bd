package io.distributedlock.store.redis.primary;

import java.util.BitSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.springframework.data.redis.connection.ClusterSlotHashUtil;

/**
 * The hash slots that a Cluster node has reported as its own.
 *
 * @param slots the slots, without those whose keys are moving to another node
 * @param confirmedUntil until then, no other node can have granted a lock in these slots
 */
record ServedSlots(BitSet slots, long confirmedUntil) {

	private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?");

	private static final Pattern MIGRATING = Pattern.compile("\\[(\\d{1,5})->-.*");

	/**
	 * Parses the end of a line of {@code CLUSTER NODES}, such as
	 * {@code 0-99 105 [7->-id]}. That line lists the migrations last.
	 */
	static ServedSlots parse(String text, long confirmedUntil) {
		BitSet slots = new BitSet();
		for (String entry : text.split(" ")) {
			Matcher range = RANGE.matcher(entry);
			Matcher migrating = MIGRATING.matcher(entry);
			if (range.matches()) {
				int first = Integer.parseInt(range.group(1));
				int last = (range.group(2) != null) ? Integer.parseInt(range.group(2)) : first;
				slots.set(first, last + 1);
			}
			else if (migrating.matches()) {
				slots.clear(Integer.parseInt(migrating.group(1)));
			}
		}
		return new ServedSlots(slots, confirmedUntil);
	}

	boolean confirms(byte[] key, long now) {
		return this.confirmedUntil - now > 0 && this.slots.get(ClusterSlotHashUtil.calculateSlot(key));
	}

}
