/**
 * A flash sale in four stages: a lock of the JVM, one in the database, one in Redis, and
 * sharded stock.
 */
@NullMarked
package io.distributedlock.sample.flashsale;

import org.jspecify.annotations.NullMarked;
