package io.distributedlock.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.SuspendingCalls.Step;
import io.distributedlock.spring.SuspendingCalls.SuspendingStep;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.Advisor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;

/**
 * Runs trees of locked calls for {@link NestedCallMatrixTests}. Each kind of call starts
 * its inner calls in the way that is usual for that kind.
 */
final class NestedCalls {

	static final int SIBLINGS = 3;

	private static final Executor SHORTLY = CompletableFuture.delayedExecutor(3, TimeUnit.MILLISECONDS, Runnable::run);

	private final SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();

	private final Background background;

	private final Map<Variant, Beans> beans;

	private final boolean innermostCallsPause;

	/**
	 * Creates the locked beans.
	 * @param innermostCallsPause whether the innermost calls end on another thread after
	 * a pause, or immediately
	 */
	NestedCalls(LockTemplate locks, boolean innermostCallsPause) {
		this.innermostCallsPause = innermostCallsPause;
		this.executor.setTaskDecorator(new ContextPropagatingTaskDecorator());
		this.background = proxy(new Background(), new AsyncAnnotationAdvisor(this.executor, null));
		this.beans = Map.of(Variant.EXCLUSIVE, beans(locks, "3s", "1", ""), Variant.PERMITS,
				beans(locks, "3s", "2", ""), Variant.KEEP_FOR, beans(locks, "0s", "1", "1m"));
	}

	private static Beans beans(LockTemplate locks, String wait, String permits, String keepFor) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		DefaultDistributedLockAdvisor advisor = new DefaultDistributedLockAdvisor(() -> locks, () -> settings,
				(text) -> text.replace("${wait}", wait).replace("${permits}", permits).replace("${keepFor}", keepFor),
				() -> false, List::of);
		return new Beans(proxy(new Locked(), advisor), proxy(new SuspendingCalls(), advisor));
	}

	@SuppressWarnings("unchecked")
	private static <T> T proxy(T target, Advisor advisor) {
		ProxyFactory factory = new ProxyFactory(target);
		factory.setProxyTargetClass(true);
		factory.addAdvisor(advisor);
		return (T) factory.getProxy();
	}

	/**
	 * Runs one call of the first level, with {@value #SIBLINGS} inner calls per call on
	 * each further level.
	 * @param prefix distinguishes the keys from those of other runs
	 */
	Outcome run(String prefix, List<Level> levels) throws Exception {
		Outcome outcome = new Outcome();
		new Call(prefix, levels, 0, null, outcome).start().get(30, TimeUnit.SECONDS);
		for (int i = 0; i < outcome.notAwaited.size(); i++) {
			outcome.notAwaited.get(i).get(30, TimeUnit.SECONDS);
		}
		return outcome;
	}

	enum Kind {

		BLOCKING, ASYNC, FUTURE, MONO, FLUX, COROUTINE;

		boolean blocks() {
			return this == BLOCKING || this == ASYNC;
		}

		boolean isPublisher() {
			return this == MONO || this == FLUX;
		}

	}

	enum Variant {

		EXCLUSIVE, PERMITS, KEEP_FOR

	}

	/** The calls at one depth of the tree. */
	record Level(Kind kind, String key, boolean parallel, Variant variant) {

		@Override
		public String toString() {
			return this.kind + "(" + this.key + ", " + this.variant + (this.parallel ? ", parallel)" : ")");
		}

	}

	/** What the calls of one tree have observed. */
	static final class Outcome {

		private final List<Call> inside = new ArrayList<>();

		private final List<CompletableFuture<?>> notAwaited = new CopyOnWriteArrayList<>();

		int innermostCalls;

		int overlaps;

		private synchronized void enter(Call call) {
			long unrelated = this.inside.stream()
				.filter((other) -> other.key().equals(call.key()) && !call.isNestedIn(other))
				.count();
			if (unrelated >= ((call.level().variant() == Variant.PERMITS) ? 2 : 1)) {
				this.overlaps++;
			}
			this.innermostCalls += call.isInnermost() ? 1 : 0;
			this.inside.add(call);
		}

		private synchronized void leave(Call call) {
			this.inside.remove(call);
		}

	}

	private final class Call implements SuspendingCalls.Body, Step {

		private final String prefix;

		private final List<Level> levels;

		private final int depth;

		private final @Nullable Call parent;

		private final Outcome outcome;

		Call(String prefix, List<Level> levels, int depth, @Nullable Call parent, Outcome outcome) {
			this.prefix = prefix;
			this.levels = levels;
			this.depth = depth;
			this.parent = parent;
			this.outcome = outcome;
		}

		Level level() {
			return this.levels.get(this.depth);
		}

		String key() {
			return this.prefix + level().key();
		}

		boolean isInnermost() {
			return this.depth == this.levels.size() - 1;
		}

		boolean isNestedIn(Call other) {
			return this.parent != null && (this.parent == other || this.parent.isNestedIn(other));
		}

		/**
		 * A plain thread does not pass its locks to other threads. Tasks that need one of
		 * them are unrelated calls, and the thread must not wait for them.
		 */
		boolean startsUnrelatedCalls() {
			List<Level> outer = this.levels.subList(0, this.depth + 1);
			List<Level> inner = this.levels.subList(this.depth + 1, this.levels.size());
			return !isInnermost() && outer.stream().allMatch((level) -> level.kind().blocks())
					&& (inner.get(0).kind() == Kind.ASYNC || (inner.get(0).kind() == Kind.BLOCKING && parallel()))
					&& inner.stream().anyMatch((level) -> outer.stream().map(Level::key).anyMatch(level.key()::equals));
		}

		@Override
		public void enter() {
			this.outcome.enter(this);
		}

		@Override
		public void leave() {
			this.outcome.leave(this);
		}

		@Override
		public boolean parallel() {
			// A parallel body without steps neither suspends nor changes threads.
			return isInnermost() ? !NestedCalls.this.innermostCallsPause : this.levels.get(this.depth + 1).parallel();
		}

		@Override
		public List<Step> steps() {
			if (isInnermost()) {
				return NestedCalls.this.innermostCallsPause ? List.of(Call::pause) : List.of();
			}
			if (startsUnrelatedCalls()) {
				return List.of(() -> {
					inner(null).forEach((call) -> this.outcome.notAwaited.add(call.start()));
					return pause();
				});
			}
			return inner(this).map(Call::asStep).toList();
		}

		private Stream<Call> inner(@Nullable Call enclosing) {
			return IntStream.range(0, SIBLINGS)
				.mapToObj((i) -> new Call(this.prefix, this.levels, this.depth + 1, enclosing, this.outcome));
		}

		private static CompletableFuture<?> pause() {
			return new CompletableFuture<>().completeAsync(() -> "done", SHORTLY);
		}

		private Beans beans() {
			return NestedCalls.this.beans.get(level().variant());
		}

		private Step asStep() {
			return (level().kind() == Kind.COROUTINE) ? new SuspendingStep(beans().suspending(), key(), this) : this;
		}

		@Override
		public CompletableFuture<?> start() {
			Locked locked = beans().locked();
			return switch (level().kind()) {
				case BLOCKING -> CompletableFuture.runAsync(() -> locked.blocking(key(), this),
						needsThread() ? NestedCalls.this.executor : Runnable::run);
				case ASYNC -> NestedCalls.this.background.run(() -> locked.blocking(key(), this));
				case FUTURE -> locked.future(key(), this);
				case MONO, FLUX -> asMono().toFuture();
				case COROUTINE -> asStep().start();
			};
		}

		/** Reactor and coroutines provide the threads for parallel blocking calls. */
		private boolean needsThread() {
			Kind outer = (this.depth > 0) ? this.levels.get(this.depth - 1).kind() : Kind.BLOCKING;
			return level().parallel() && (outer.blocks() || outer == Kind.FUTURE);
		}

		Mono<?> asMono() {
			return switch (level().kind()) {
				case MONO -> beans().locked().mono(key(), this);
				case FLUX -> beans().locked().flux(key(), this).then();
				case BLOCKING -> Mono.fromFuture(this::start).subscribeOn(Schedulers.boundedElastic());
				default -> Mono.fromFuture(this::start);
			};
		}

	}

	private record Beans(Locked locked, SuspendingCalls suspending) {
	}

	static class Background {

		@Async
		public CompletableFuture<?> run(Runnable task) {
			task.run();
			return CompletableFuture.completedFuture("done");
		}

	}

	static class Locked {

		@DistributedLock(name = "call", key = "#key", waitTime = "${wait}", permits = "${permits}",
				keepFor = "${keepFor}", onFailure = OnFailure.SKIP)
		public void blocking(String key, SuspendingCalls.Body body) {
			body.enter();
			try {
				if (body.parallel()) {
					startAll(body).join();
				}
				else {
					body.steps().forEach((step) -> step.start().join());
				}
			}
			finally {
				body.leave();
			}
		}

		@DistributedLock(name = "call", key = "#key", waitTime = "${wait}", permits = "${permits}",
				keepFor = "${keepFor}", onFailure = OnFailure.SKIP)
		public CompletableFuture<?> future(String key, SuspendingCalls.Body body) {
			body.enter();
			return (body.parallel() ? startAll(body) : chain(body)).whenComplete((value, thrown) -> body.leave());
		}

		@DistributedLock(name = "call", key = "#key", waitTime = "${wait}", permits = "${permits}",
				keepFor = "${keepFor}", onFailure = OnFailure.SKIP)
		public Mono<Void> mono(String key, SuspendingCalls.Body body) {
			return publisher(body).then();
		}

		@DistributedLock(name = "call", key = "#key", waitTime = "${wait}", permits = "${permits}",
				keepFor = "${keepFor}", onFailure = OnFailure.SKIP)
		public Flux<Object> flux(String key, SuspendingCalls.Body body) {
			return publisher(body);
		}

		private static CompletableFuture<?> startAll(SuspendingCalls.Body body) {
			return CompletableFuture.allOf(body.steps().stream().map(Step::start).toArray(CompletableFuture<?>[]::new));
		}

		private static CompletableFuture<?> chain(SuspendingCalls.Body body) {
			CompletableFuture<?> chain = CompletableFuture.completedFuture("start");
			for (Step step : body.steps()) {
				chain = chain.thenCompose((previous) -> step.start());
			}
			return chain;
		}

		private static Flux<Object> publisher(SuspendingCalls.Body body) {
			body.enter();
			return Flux.fromIterable(body.steps())
				.<Object>flatMap(Locked::asMono, body.parallel() ? SIBLINGS : 1)
				.doOnTerminate(body::leave);
		}

		private static Mono<?> asMono(Step step) {
			if (step instanceof SuspendingStep suspending) {
				return suspending.asMono();
			}
			return (step instanceof Call call) ? call.asMono() : Mono.fromFuture(step::start);
		}

	}

}
