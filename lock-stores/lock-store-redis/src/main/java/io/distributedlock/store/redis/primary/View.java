package io.distributedlock.store.redis.primary;

import org.jspecify.annotations.Nullable;

/**
 * What one call expects of its server ({@code part-guard.lua}).
 *
 * @param primary the expected primary, or null if that of the bucket is unknown
 * @param argument the argument for the script
 * @param verifies whether the script runs {@code INFO}
 */
public record View(@Nullable Primary primary, byte[] argument, boolean verifies) {
}
