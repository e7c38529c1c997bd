/**
 * Binds and validates the general properties of locks. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.properties;

import org.jspecify.annotations.NullMarked;
