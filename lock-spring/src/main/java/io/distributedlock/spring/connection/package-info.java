/**
 * Prevents the database connections of waiting callers from starving the holder of a
 * lock. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.connection;

import org.jspecify.annotations.NullMarked;
