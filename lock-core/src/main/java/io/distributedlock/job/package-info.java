/**
 * Internal support for the locks of scheduled jobs. Not part of the API.
 */
@NullMarked
package io.distributedlock.job;

import org.jspecify.annotations.NullMarked;
