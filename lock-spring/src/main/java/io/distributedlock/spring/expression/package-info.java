/**
 * Keys and conditions of {@code @DistributedLock}: SpEL expressions, templates, constants
 * and key generators, which are checked when the application starts. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.spring.expression;

import org.jspecify.annotations.NullMarked;
