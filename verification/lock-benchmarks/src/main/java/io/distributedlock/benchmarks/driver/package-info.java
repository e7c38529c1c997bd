/**
 * Starts the servers and the worker JVMs, and lets the contenders take turns.
 */
@NullMarked
package io.distributedlock.benchmarks.driver;

import org.jspecify.annotations.NullMarked;
