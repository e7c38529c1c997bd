/**
 * Publishes the events of {@link io.distributedlock.spring.event} when somebody listens.
 * Internal: not for applications.
 */
@NullMarked
package io.distributedlock.boot.autoconfigure.event;

import org.jspecify.annotations.NullMarked;
