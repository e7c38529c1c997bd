/**
 * Fixtures that the tests of several stores share.
 */
@NullMarked
package io.distributedlock.testsupport;

import org.jspecify.annotations.NullMarked;
