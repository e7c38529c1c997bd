/**
 * The JVM of one contender, and the protocol between it and the driver.
 */
@NullMarked
package io.distributedlock.benchmarks.worker;

import org.jspecify.annotations.NullMarked;
