/**
 * Acquires the locks of scheduled jobs, once per trigger and with retries. Internal: not
 * for applications.
 */
@NullMarked
package io.distributedlock.job;

import org.jspecify.annotations.NullMarked;
