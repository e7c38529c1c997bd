/**
 * Product pages from a cache that is loaded once in the cluster, with prices written
 * through.
 */
@NullMarked
package io.distributedlock.sample.catalog;

import org.jspecify.annotations.NullMarked;
