/**
 * Storms each system over HTTP, with and without its lock, and checks the books
 * afterwards. Nothing to copy.
 */
@NullMarked
package io.distributedlock.sample.proof;

import org.jspecify.annotations.NullMarked;
