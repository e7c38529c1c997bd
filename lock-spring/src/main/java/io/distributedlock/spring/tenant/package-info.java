/**
 * Scopes the locks of reactive calls to a tenant from the Reactor context.
 */
@NullMarked
package io.distributedlock.spring.tenant;

import org.jspecify.annotations.NullMarked;
