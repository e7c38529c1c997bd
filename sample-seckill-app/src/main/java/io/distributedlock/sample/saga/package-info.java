/**
 * An order as a saga: reserve stock, charge the account, create the order, or undo what
 * was done.
 */
@NullMarked
package io.distributedlock.sample.saga;

import org.jspecify.annotations.NullMarked;
