/**
 * Applies {@code @DistributedLock} to beans, from reading the annotation to intercepting
 * the call. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.aop;

import org.jspecify.annotations.NullMarked;
