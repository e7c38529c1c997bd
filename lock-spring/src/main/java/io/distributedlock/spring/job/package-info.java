/**
 * Finds and checks the locked methods that have a schedule, and passes their triggers to
 * the lock. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.job;

import org.jspecify.annotations.NullMarked;
