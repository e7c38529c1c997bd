/**
 * A rate limit for each user over all instances, which needs no lock.
 */
@NullMarked
package io.distributedlock.sample.ratelimit;

import org.jspecify.annotations.NullMarked;
