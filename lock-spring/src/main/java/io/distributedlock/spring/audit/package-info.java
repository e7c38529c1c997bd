/**
 * The checks of the startup audit, which find calls of annotated methods that run without
 * their lock. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spring.audit;

import org.jspecify.annotations.NullMarked;
