/**
 * A method that is locked: what its annotation and its return type mean, its fallback,
 * and the call that waits behind the lock. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.method;

import org.jspecify.annotations.NullMarked;
