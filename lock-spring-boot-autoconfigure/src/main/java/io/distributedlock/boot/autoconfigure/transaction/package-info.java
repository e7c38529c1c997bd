/**
 * Adds the guard to every transaction manager, and connects {@code LockTemplate} to
 * transactions. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.transaction;

import org.jspecify.annotations.NullMarked;
