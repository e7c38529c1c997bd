/**
 * The state and the background thread with which logs, metrics and reports follow held
 * locks. Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.monitoring;

import org.jspecify.annotations.NullMarked;
