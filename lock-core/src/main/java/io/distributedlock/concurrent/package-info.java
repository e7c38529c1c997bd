/**
 * Lets threads wait without running other tasks, and survive errors. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.concurrent;

import org.jspecify.annotations.NullMarked;
