/**
 * A shop with all that locks work with.
 */
@NullMarked
package io.distributedlock.boot3.shop;

import org.jspecify.annotations.NullMarked;
