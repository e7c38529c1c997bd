/**
 * Transfers between accounts: two locks at once, a risk check, and an audit trail.
 */
@NullMarked
package io.distributedlock.sample.transfer;

import org.jspecify.annotations.NullMarked;
