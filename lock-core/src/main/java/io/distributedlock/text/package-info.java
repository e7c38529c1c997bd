/**
 * Prepares text from applications and stores for keys, logs and exception messages.
 * Internal: not for applications.
 */
@NullMarked
package io.distributedlock.text;

import org.jspecify.annotations.NullMarked;
