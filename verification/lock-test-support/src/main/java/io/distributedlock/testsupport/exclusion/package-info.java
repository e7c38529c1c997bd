/**
 * Fast and deterministic tests of exclusion, for stores that decide in the client. The
 * mutation tests run them for each fault.
 */
@NullMarked
package io.distributedlock.testsupport.exclusion;

import org.jspecify.annotations.NullMarked;
