/**
 * Carries a locked call, its acquisition and its caller's context from one thread to
 * another. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.async;

import org.jspecify.annotations.NullMarked;
