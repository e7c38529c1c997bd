package io.distributedlock.policy;

import java.util.Collection;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.text.Printable;

/**
 * The limit on the distinct keys of one call, which protects the heap.
 */
public final class BatchLimit {

	private static final int MAX_KEYS = 100_000;

	private BatchLimit() {
	}

	public static <T> void check(Collection<T> requests, Function<T, ?> key, Supplier<String> lockName) {
		if (requests.size() > MAX_KEYS) {
			check((int) requests.stream().map(key).distinct().limit(MAX_KEYS + 1).count(), lockName);
		}
	}

	public static void check(int keys, Supplier<String> lockName) {
		if (keys > MAX_KEYS) {
			throw new IllegalArgumentException(
					"Lock '" + Printable.of(lockName.get()) + "': one call requests more than " + MAX_KEYS
							+ " keys. Divide the keys among several calls, or use one lock for all of them.");
		}
	}

}
