/**
 * {@link io.distributedlock.spring.DistributedLock @DistributedLock} and the other types
 * with which a Spring application uses locks.
 */
@NullMarked
package io.distributedlock.spring;

import org.jspecify.annotations.NullMarked;
