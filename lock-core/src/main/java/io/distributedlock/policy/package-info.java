/**
 * The rules that determine the settings, periods and limits of a lock. Internal: not for
 * applications.
 */
@NullMarked
package io.distributedlock.policy;

import org.jspecify.annotations.NullMarked;
