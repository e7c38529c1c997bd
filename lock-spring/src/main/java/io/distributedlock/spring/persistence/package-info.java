/**
 * What Hibernate and MyBatis remember from before a lock, and the connections that they
 * keep meanwhile. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.persistence;

import org.jspecify.annotations.NullMarked;
