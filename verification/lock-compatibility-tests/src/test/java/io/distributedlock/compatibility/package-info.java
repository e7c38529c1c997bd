/**
 * Compares this version with the {@link Release}.
 */
@org.jspecify.annotations.NullMarked
package io.distributedlock.compatibility;
