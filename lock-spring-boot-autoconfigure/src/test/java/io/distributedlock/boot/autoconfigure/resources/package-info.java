/**
 * Counts the resources of an application while its lock store is disturbed repeatedly.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.resources;

import org.jspecify.annotations.NullMarked;
