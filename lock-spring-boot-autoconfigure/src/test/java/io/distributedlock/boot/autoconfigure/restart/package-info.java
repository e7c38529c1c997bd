/**
 * The drill of transactions whose holder misses a restart or failover of Redis.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.restart;

import org.jspecify.annotations.NullMarked;
