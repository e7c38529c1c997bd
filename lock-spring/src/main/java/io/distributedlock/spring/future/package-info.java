/**
 * Locked methods that return a future, and the threads that they run on. Internal: not
 * for applications.
 */
@NullMarked
package io.distributedlock.spring.future;

import org.jspecify.annotations.NullMarked;
