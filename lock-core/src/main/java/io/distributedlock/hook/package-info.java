/**
 * The hooks through which the library's modules extend and observe the engine and its
 * leases. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.hook;

import org.jspecify.annotations.NullMarked;
