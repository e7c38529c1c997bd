/**
 * Remembers the records that this instance has written, checks them, and restores them
 * after a restart or failover. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.store.redis.recovery;

import org.jspecify.annotations.NullMarked;
