/**
 * Each library, configured and called as its documentation recommends.
 */
@NullMarked
package io.distributedlock.benchmarks.client;

import org.jspecify.annotations.NullMarked;
