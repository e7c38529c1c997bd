/**
 * A job that all instances schedule, and one of them runs.
 */
@NullMarked
package io.distributedlock.sample.statistics;

import org.jspecify.annotations.NullMarked;
