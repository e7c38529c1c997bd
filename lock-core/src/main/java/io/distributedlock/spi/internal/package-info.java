/**
 * The command lifecycle and the timers that the library's stores share. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.spi.internal;

import org.jspecify.annotations.NullMarked;
