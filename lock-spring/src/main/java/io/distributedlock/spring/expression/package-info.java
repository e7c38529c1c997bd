/**
 * Keys and conditions of {@code @DistributedLock}: SpEL expressions that only read, and
 * are checked when the application starts. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.expression;

import org.jspecify.annotations.NullMarked;
