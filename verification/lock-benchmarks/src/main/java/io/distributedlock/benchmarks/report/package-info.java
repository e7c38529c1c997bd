/**
 * The result file, and the tables and charts that are generated from it.
 */
@NullMarked
package io.distributedlock.benchmarks.report;

import org.jspecify.annotations.NullMarked;
