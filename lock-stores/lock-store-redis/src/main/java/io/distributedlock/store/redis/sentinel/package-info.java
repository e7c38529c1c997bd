/**
 * Determines the primary from the replies and events of the Sentinels. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.store.redis.sentinel;

import org.jspecify.annotations.NullMarked;
