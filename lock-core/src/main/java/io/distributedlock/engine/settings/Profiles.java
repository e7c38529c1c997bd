package io.distributedlock.engine.settings;

import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * Creates the profiles of one engine. Calls of an annotated method, and requests without
 * settings, always resolve to the same settings object, so their profile is cached. Safe
 * for use by many threads: entries are immutable, and a replaced one is computed again.
 */
public final class Profiles {

	/** A power of two. */
	private static final int SLOTS = 256;

	private final HoldTerms.Known terms = new HoldTerms.Known();

	private final AtomicReferenceArray<@Nullable Entry> byName = new AtomicReferenceArray<>(SLOTS);

	/**
	 * Returns the profile of a request.
	 * @param request the request
	 * @param settings its resolved settings
	 * @return the profile
	 */
	public Profile of(LockRequest request, LockSettings settings) {
		if (!Internals.ACCESS.isDeclared(request) && request.settings() != LockSettings.NONE) {
			return Profile.of(request, settings, this.terms);
		}
		int slot = request.key().name().hashCode() & (SLOTS - 1);
		Entry entry = this.byName.get(slot);
		if (entry == null || entry.settings() != settings || entry.mode() != request.mode()
				|| entry.work() != request.isWork()) {
			entry = new Entry(settings, request.mode(), request.isWork(), Profile.of(request, settings, this.terms));
			this.byName.lazySet(slot, entry);
		}
		return entry.profile();
	}

	private record Entry(LockSettings settings, LockMode mode, boolean work, Profile profile) {
	}

}
