package io.distributedlock.spring.reactive;

import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

/**
 * The call of a locked method or its fallback, with its result as a publisher.
 */
@FunctionalInterface
interface PublisherCall {

	Publisher<Object> with(@Nullable Object[] arguments) throws Throwable;

}
