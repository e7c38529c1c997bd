/**
 * Reads the names and values of properties as people write them, and finds what is
 * misspelt. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.spelling;

import org.jspecify.annotations.NullMarked;
