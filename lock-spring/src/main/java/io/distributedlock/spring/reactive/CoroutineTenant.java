package io.distributedlock.spring.reactive;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;

import kotlin.Unit;
import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.ContinuationInterceptor;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.CoroutineDispatcher;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.ThreadContextElement;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Checks the tenant on the thread on which Kotlin code begins, with the thread-local
 * values of the caller's coroutine context in place.
 * <p>
 * A flow and an unconfined coroutine begin on the current thread, which is checked
 * directly. Any other coroutine begins on a thread of its dispatcher. This element is the
 * last in its context, so it sees the values of all others there. It rejects the call by
 * canceling the coroutine, which a dispatcher checks before it runs the function.
 */
final class CoroutineTenant extends AbstractCoroutineContextElement implements ThreadContextElement<Unit> {

	private static final CoroutineContext.Key<CoroutineTenant> KEY = new CoroutineContext.Key<>() {
	};

	private final Runnable check;

	private final AtomicBoolean begun = new AtomicBoolean();

	private volatile @Nullable IllegalStateException rejection;

	private CoroutineTenant(Runnable check) {
		super(KEY);
		this.check = check;
	}

	/**
	 * Calls a suspend function, unless the check throws.
	 * @param arguments the arguments, of which the last is the caller's continuation
	 */
	static Publisher<Object> callSuspending(Runnable check, @Nullable Object[] arguments, PublisherCall call)
			throws Throwable {
		if (arguments[arguments.length - 1] instanceof Continuation<?> caller && !isDispatched(caller.getContext())) {
			withThreadValues(caller.getContext(), () -> {
				check.run();
				return Unit.INSTANCE;
			});
			return call.with(arguments);
		}
		CoroutineTenant element = new CoroutineTenant(check);
		Publisher<Object> result = call.with(CoroutineOwner.withElement(arguments, element));
		return (result instanceof Mono<Object> mono) ? mono.onErrorMap(element::explain)
				: Flux.from(result).onErrorMap(element::explain);
	}

	/**
	 * Calls a function that returns a flow, unless the check throws. The function sees
	 * the same thread-local values as its flow.
	 */
	static Publisher<Object> callFlowFunction(Runnable check, ContextView subscription, @Nullable Object[] arguments,
			PublisherCall call) throws Throwable {
		return withThreadValues(CoroutineOwner.collector(subscription), () -> {
			check.run();
			return call.with(arguments);
		});
	}

	// Without an interceptor, Kotlin uses its default dispatcher.
	private static boolean isDispatched(CoroutineContext context) {
		ContinuationInterceptor interceptor = context.get(ContinuationInterceptor.Key);
		return interceptor == null
				|| (interceptor instanceof CoroutineDispatcher dispatcher && dispatcher.isDispatchNeeded(context));
	}

	private static <T> T withThreadValues(CoroutineContext context, Code<T> code) throws Throwable {
		Deque<Runnable> restorations = new ArrayDeque<>();
		try {
			context.fold(restorations, (applied, element) -> {
				// The library's elements belong to an enclosing call.
				if (element instanceof ThreadContextElement<?> values && !(element instanceof CoroutineOwner)
						&& !(element instanceof CoroutineTenant)) {
					applied.push(apply(values, context));
				}
				return applied;
			});
			return code.call();
		}
		finally {
			restorations.forEach(Runnable::run);
		}
	}

	private static <S> Runnable apply(ThreadContextElement<S> element, CoroutineContext context) {
		S previous = element.updateThreadContext(context);
		return () -> element.restoreThreadContext(context, previous);
	}

	private Throwable explain(Throwable failure) {
		IllegalStateException cause = this.rejection;
		return (cause != null) ? cause : failure;
	}

	@Override
	public Unit updateThreadContext(CoroutineContext context) {
		// The function itself chooses the threads on which it continues.
		if (this.begun.compareAndSet(false, true)) {
			try {
				this.check.run();
			}
			catch (IllegalStateException ex) {
				this.rejection = ex;
			}
		}
		// A retry inside the lock starts another coroutine, which must not run either.
		Job job = (this.rejection != null) ? context.get(Job.Key) : null;
		if (job != null) {
			job.cancel(null);
		}
		return Unit.INSTANCE;
	}

	@Override
	public void restoreThreadContext(CoroutineContext context, Unit previous) {
	}

	@FunctionalInterface
	private interface Code<T> {

		T call() throws Throwable;

	}

}
