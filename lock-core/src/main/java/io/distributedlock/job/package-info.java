/**
 * Decides which instance runs a trigger or an interval of a scheduled job, and retries
 * its acquisitions. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.job;

import org.jspecify.annotations.NullMarked;
