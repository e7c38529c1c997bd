package io.distributedlock.hook;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * How a store has answered the acquires, renewals and releases of this instance.
 *
 * @param store name of the store
 * @param answered how many commands it has answered since this instance started
 * @param totalTime sum of the times that those took
 * @param failed how many got no usable answer
 * @param outage for how long it has given no usable answer, null if its latest word was
 * one
 * @param startupFailure why the store has not completed its startup, or null if it has
 * @param lastError the latest error of the outage, or null if there is none
 */
public record StoreActivity(String store, long answered, Duration totalTime, long failed, @Nullable Duration outage,
		@Nullable String startupFailure, @Nullable String lastError) {

}
