/**
 * The properties of the startup audit of {@code @DistributedLock}. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.audit;

import org.jspecify.annotations.NullMarked;
