/**
 * A form that is submitted twice makes one order.
 */
@NullMarked
package io.distributedlock.sample.doublesubmit;

import org.jspecify.annotations.NullMarked;
