package io.distributedlock.spring.reactive;

import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.hook.Internals;
import kotlin.Unit;
import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.ContinuationInterceptor;
import kotlin.coroutines.CoroutineContext;
import kotlin.coroutines.EmptyCoroutineContext;
import kotlinx.coroutines.CopyableThreadContextElement;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.channels.BufferOverflow;
import kotlinx.coroutines.flow.Flow;
import kotlinx.coroutines.flow.FlowKt;
import kotlinx.coroutines.reactive.ReactiveFlowKt;
import kotlinx.coroutines.reactor.MonoKt;
import kotlinx.coroutines.reactor.ReactorFlowKt;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Makes every thread that runs a coroutine act for the owner of its lock while it does,
 * so that {@link LockContext#current()} works in suspend functions. Each coroutine that
 * is launched inside receives a copy of this element with a separate, nested owner.
 * <p>
 * It also knows when the coroutine has ended. Spring runs a suspend function as a
 * {@code Mono}, and cancelling that only asks the coroutine to end: its {@code finally}
 * blocks, and whatever cannot be cancelled, still run. The lock must stay until then. The
 * coroutine is known from the first time that it runs: its {@link Job} is in the context
 * that is handed to {@link #updateThreadContext}. Before that, nothing runs that a lock
 * could protect: a coroutine looks whether it was cancelled after this element was
 * called.
 */
final class CoroutineOwner extends AbstractCoroutineContextElement
		implements CopyableThreadContextElement<LockContext.Scope>, ReactiveWork.Coroutine {

	private static final CoroutineContext.Key<CoroutineOwner> KEY = new CoroutineContext.Key<>() {
	};

	/** Under this key a Reactor context has that of the coroutine that collects. */
	private static final Object COLLECTOR = CoroutineContext.class;

	private final LockOwner owner;

	/** The coroutine of the locked function. Shared by all copies of this element. */
	private final AtomicReference<@Nullable Job> job;

	CoroutineOwner(LockOwner owner) {
		this(owner, new AtomicReference<>());
	}

	private CoroutineOwner(LockOwner parent, AtomicReference<@Nullable Job> job) {
		super(KEY);
		this.owner = Internals.ACCESS.forTask(parent);
		this.job = job;
	}

	@Override
	public CoroutineOwner copyForChild() {
		return new CoroutineOwner(this.owner, this.job);
	}

	@Override
	public CoroutineContext mergeForChild(CoroutineContext.Element overwriting) {
		return ((CoroutineOwner) overwriting).copyForChild();
	}

	/**
	 * Replaces the continuation among the arguments of a suspend function by one that has
	 * this element in its context, which Spring hands on to the function.
	 */
	@Nullable Object[] putInto(@Nullable Object[] arguments) {
		return withElement(arguments, this);
	}

	static @Nullable Object[] withElement(@Nullable Object[] arguments, CoroutineContext element) {
		@Nullable Object[] changed = arguments.clone();
		int last = changed.length - 1;
		if (changed[last] instanceof Continuation<?> continuation) {
			changed[last] = new Owned<>(continuation, continuation.getContext().plus(element));
		}
		return changed;
	}

	/**
	 * Collects a flow on behalf of the owner, in the context of who collects its values
	 * in the end.
	 * @param subscription the context of the subscription
	 */
	Publisher<Object> publisher(Object flow, ContextView subscription) {
		return ReactorFlowKt.asFlux(cast(flow), collector(subscription).plus(this));
	}

	/**
	 * Collects the flow of a fallback, in the context of the caller's collector.
	 */
	static Publisher<Object> collect(Object flow, ContextView subscription) {
		return ReactorFlowKt.asFlux(cast(flow), collector(subscription));
	}

	/**
	 * Returns the context of the coroutine that collects the values of a subscription.
	 */
	static CoroutineContext collector(ContextView subscription) {
		return subscription.<CoroutineContext>getOrEmpty(COLLECTOR).orElse(EmptyCoroutineContext.INSTANCE);
	}

	/**
	 * Makes a flow of values. It waits for its collector at each of them: with Spring's
	 * buffer the lock would be released while the collector still has values to work on.
	 * And what its collector has in its context, such as that of the log, is there for
	 * the work, as in any flow. The work has threads and a life of its own.
	 */
	static Object flow(Flux<Object> values) {
		return FlowKt.<Object>flow((collector, continuation) -> {
			CoroutineContext context = continuation.getContext()
				.minusKey(Job.Key)
				.minusKey(ContinuationInterceptor.Key);
			Flux<Object> within = values.contextWrite((subscription) -> subscription.put(COLLECTOR, context));
			return FlowKt.buffer(ReactiveFlowKt.asFlow(within), 0, BufferOverflow.SUSPEND)
				.collect(collector, continuation);
		});
	}

	/**
	 * Makes a flow that awaits something, in the context of its collector, before it
	 * gives the values of another one.
	 */
	static Object after(Mono<Void> first, Object flow) {
		return FlowKt.onStart(cast(flow),
				(collector, continuation) -> MonoKt.awaitSingle(first.thenReturn(Unit.INSTANCE), continuation));
	}

	@SuppressWarnings("unchecked")
	private static Flow<Object> cast(Object flow) {
		return (Flow<Object>) flow;
	}

	static boolean isFlow(@Nullable Object returned) {
		return returned instanceof Flow;
	}

	/**
	 * Cancels the coroutine itself, not the publisher around it. That one then ends when
	 * the coroutine has, and a transaction around it after that.
	 */
	@Override
	public boolean cancel() {
		Job started = this.job.get();
		if (started == null) {
			return false;
		}
		started.cancel(null);
		return true;
	}

	@Override
	public void whenEnded(Runnable action) {
		Job started = this.job.get();
		if (started == null) {
			action.run();
		}
		else {
			started.invokeOnCompletion((thrown) -> {
				action.run();
				return Unit.INSTANCE;
			});
		}
	}

	@Override
	public LockContext.Scope updateThreadContext(CoroutineContext context) {
		Job known = this.job.get();
		if (known == null || known.isCompleted()) {
			// A retry behind the lock runs the function in one coroutine after the other.
			this.job.set(context.get(Job.Key));
		}
		return LockContext.bind(this.owner);
	}

	@Override
	public void restoreThreadContext(CoroutineContext context, LockContext.Scope bound) {
		bound.close();
	}

	/**
	 * A continuation in another context.
	 */
	private record Owned<T>(Continuation<T> original, CoroutineContext context) implements Continuation<T> {

		@Override
		public CoroutineContext getContext() {
			return this.context;
		}

		@Override
		public void resumeWith(Object result) {
			this.original.resumeWith(result);
		}

	}

}
