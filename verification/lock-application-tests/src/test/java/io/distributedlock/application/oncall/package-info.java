/**
 * Incidents on real servers, and what somebody on call is told of them.
 */
@NullMarked
package io.distributedlock.application.oncall;

import org.jspecify.annotations.NullMarked;
