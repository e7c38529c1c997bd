/**
 * Runs each trigger of a locked cron job on one instance. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.job;

import org.jspecify.annotations.NullMarked;
