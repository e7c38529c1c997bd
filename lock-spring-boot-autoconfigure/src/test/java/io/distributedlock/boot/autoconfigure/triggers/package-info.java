/**
 * The drills of scheduled jobs on real stores.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.triggers;

import org.jspecify.annotations.NullMarked;
