/**
 * Checks that apply to every store, and to every Redis topology with both clients.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.topology;

import org.jspecify.annotations.NullMarked;
