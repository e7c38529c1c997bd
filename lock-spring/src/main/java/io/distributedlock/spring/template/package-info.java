/**
 * Implements {@code ReactiveLockTemplate}. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.template;

import org.jspecify.annotations.NullMarked;
