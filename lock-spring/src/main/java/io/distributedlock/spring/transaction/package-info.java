/**
 * Applies one rule to annotated methods and to {@code LockTemplate}: a lock is released
 * after every transaction that did work under it has completed, and its key is kept if
 * that work was committed. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.transaction;

import org.jspecify.annotations.NullMarked;
