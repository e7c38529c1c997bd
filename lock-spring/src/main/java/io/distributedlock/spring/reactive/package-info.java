/**
 * Work under a lock that begins with a subscription: reactive methods, suspend functions
 * and what a {@code ReactiveLockTemplate} runs. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.reactive;

import org.jspecify.annotations.NullMarked;
