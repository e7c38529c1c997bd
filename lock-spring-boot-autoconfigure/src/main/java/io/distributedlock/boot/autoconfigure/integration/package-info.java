/**
 * Offers Spring Integration the stores of this library when it is there and has no lock
 * registry. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.integration;

import org.jspecify.annotations.NullMarked;
