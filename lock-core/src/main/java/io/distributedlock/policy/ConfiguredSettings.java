package io.distributedlock.policy;

import java.util.function.Function;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;

/**
 * Merges settings in the order of their precedence: request, entry of the lock name,
 * annotation, defaults. The result of a merge is complete, so the engine uses the
 * settings of an annotation as they are.
 *
 * @param defaults the settings of all locks, all specified except possibly the store
 * @param entries returns the settings that are configured for a lock name
 */
public record ConfiguredSettings(LockSettings defaults, Function<String, LockSettings> entries) {

	public LockSettings ofName(String name) {
		return ofAnnotation(name, LockSettings.NONE);
	}

	public LockSettings ofAnnotation(String name, LockSettings attributes) {
		return merge(merge(this.entries.apply(name), attributes), this.defaults);
	}

	public LockSettings ofRequest(LockRequest request) {
		return merge(request.settings(), ofName(request.key().name()));
	}

	// The engine caches by the identity of settings, so an empty layer creates no copy.
	private static LockSettings merge(LockSettings higher, LockSettings lower) {
		if (lower == LockSettings.NONE) {
			return higher;
		}
		return (higher == LockSettings.NONE) ? lower : higher.orElse(lower);
	}

}
