/**
 * For tests of lock stores and of code under locks: the contract that every store has to
 * meet, a store in memory whose clock can be moved by hand, and a wrapper that makes any
 * store fail on demand. The in-memory store also serves applications with a single
 * instance, and needs no test library.
 */
@NullMarked
package io.distributedlock.test;

import org.jspecify.annotations.NullMarked;
