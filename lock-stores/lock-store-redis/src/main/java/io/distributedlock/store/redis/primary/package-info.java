/**
 * What a store knows of its primaries: their identity, their pause after a restart or
 * failover, their replicas and their eviction policy. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.store.redis.primary;

import org.jspecify.annotations.NullMarked;
