package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest rejection of the most recently rejected keys. A key has one entry, so
 * that a hot key does not displace the others. The monitor guards only map operations.
 */
final class RecentRejections implements LockListener {

	private static final int MAX_KEYS = 100;

	private final Map<LockKey, Rejection> latest = new LinkedHashMap<>();

	@Override
	public void onRefused(LockKey key, String store, LockNotAcquiredException exception, Duration waited) {
		Rejection rejection = new Rejection(Instant.now(), Internals.ACCESS.compact(key), store, exception.reason(),
				exception.holder(), exception.earlierCallCompleted());
		synchronized (this.latest) {
			if (this.latest.remove(key) == null && this.latest.size() == MAX_KEYS) {
				this.latest.remove(this.latest.keySet().iterator().next());
			}
			this.latest.put(rejection.key(), rejection);
		}
	}

	List<Rejection> newestFirst() {
		synchronized (this.latest) {
			List<Rejection> rejections = new ArrayList<>(this.latest.values());
			Collections.reverse(rejections);
			return rejections;
		}
	}

	record Rejection(Instant time, LockKey key, String store, Reason reason, @Nullable String holder,
			boolean earlierCallCompleted) {
	}

}
