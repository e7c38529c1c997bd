/**
 * Support for the locks of scheduled jobs. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.job;

import org.jspecify.annotations.NullMarked;
