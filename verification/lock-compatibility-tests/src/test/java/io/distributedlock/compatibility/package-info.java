/**
 * Compares this version with each {@link Release}.
 */
@org.jspecify.annotations.NullMarked
package io.distributedlock.compatibility;
