/**
 * The runner and the properties of the startup audit. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.audit;

import org.jspecify.annotations.NullMarked;
