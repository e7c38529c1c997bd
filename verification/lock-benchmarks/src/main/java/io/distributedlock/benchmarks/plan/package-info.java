/**
 * What is measured: the scenarios and their contenders.
 */
@NullMarked
package io.distributedlock.benchmarks.plan;

import org.jspecify.annotations.NullMarked;
