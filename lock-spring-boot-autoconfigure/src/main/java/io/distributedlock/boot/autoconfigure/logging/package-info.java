/**
 * Log messages about locks that somebody should look at. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.logging;

import org.jspecify.annotations.NullMarked;
