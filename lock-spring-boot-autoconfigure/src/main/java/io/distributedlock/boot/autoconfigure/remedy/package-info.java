/**
 * Describes where a setting of a lock has to be changed for the change to take effect.
 * Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.remedy;

import org.jspecify.annotations.NullMarked;
