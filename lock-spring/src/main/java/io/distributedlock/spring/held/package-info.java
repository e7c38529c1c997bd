/**
 * The locks that a running call holds, and how the call learns of their loss. Internal:
 * not for applications.
 */
@NullMarked
package io.distributedlock.spring.held;

import org.jspecify.annotations.NullMarked;
