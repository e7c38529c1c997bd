/**
 * Prevents Spring Kafka from discarding a record because a lock is unavailable. Internal:
 * not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.kafka;

import org.jspecify.annotations.NullMarked;
