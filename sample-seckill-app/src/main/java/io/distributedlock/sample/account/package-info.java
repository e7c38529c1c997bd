/**
 * The accounts that sagas charge and transfers move money between.
 */
@NullMarked
package io.distributedlock.sample.account;

import org.jspecify.annotations.NullMarked;
