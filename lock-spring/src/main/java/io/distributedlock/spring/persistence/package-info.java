/**
 * Reloads what Hibernate and MyBatis have read before a lock. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.spring.persistence;

import org.jspecify.annotations.NullMarked;
