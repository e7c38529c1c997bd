/**
 * The validated options that the library's stores share. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.spi.options;

import org.jspecify.annotations.NullMarked;
