/**
 * The locks that one call holds, how it gets them without blocking, and how it tells that
 * one was lost. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.held;

import org.jspecify.annotations.NullMarked;
