/**
 * Refuses the transaction of somebody who has lost a lock and does not know it yet.
 */
@NullMarked
package io.distributedlock.sample.fencing;

import org.jspecify.annotations.NullMarked;
