/**
 * Loads values of shared caches once in the whole cluster, where the application wants
 * that. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.cache;

import org.jspecify.annotations.NullMarked;
