/**
 * Auto-configuration of the in-memory store, for a single instance, development and
 * tests. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.memory;

import org.jspecify.annotations.NullMarked;
