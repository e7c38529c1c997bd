package io.distributedlock.spring;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import io.distributedlock.LockNotAcquiredException;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.reactivestreams.Publisher;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

import org.springframework.aop.ProxyMethodInvocation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Advice between lock and method that gives up just while the work is being started: the
 * lock stays until the work is over, or the work does not begin.
 */
class ImpatientAdviceTests extends LockedProxies {

	private static final Duration SOON = Duration.ofSeconds(10);

	private final CompletableFuture<String> patience = new CompletableFuture<>();

	private final Work work = new Work();

	private final Shop shop = exposedProxy(new Shop(this.work), this::withTimeLimit);

	@AfterEach
	void endWork() {
		this.work.end.complete("done");
	}

	@ParameterizedTest
	@EnumSource
	void nobodyRunsBesideWorkThatBlocksWhileItIsStarted(Kind kind) {
		CompletableFuture<?> result = kind.call(this.shop);
		eventually().until(() -> this.work.begun.get() == 1);
		this.patience.complete("over");
		assertThat(result).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		assertThat(held()).as("locks while the work runs").isOne();
		this.work.end.complete("done");
		eventually().until(() -> held() == 0);
	}

	@ParameterizedTest
	@EnumSource(names = { "MONO", "MONO_OF_A_FUTURE", "DEFERRED_FLUX" })
	void workThatIsGivenUpBeforeItIsSubscribedToDoesNotBegin(Kind kind) {
		this.work.end.complete("done");
		CompletableFuture<Void> subscribed = new CompletableFuture<>();
		Shop hasty = exposedProxy(new Shop(this.work), (call) -> {
			Flux<?> limited = Flux.from(proceed(call)).timeout(Mono.just("over"));
			return like(call, Flux.from((subscriber) -> {
				limited.subscribe(subscriber);
				subscribed.complete(null);
			}));
		});
		assertThat(kind.call(hasty)).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		assertThat(subscribed).succeedsWithin(SOON);
		assertThat(this.work.begun).hasValue(0);
	}

	@Test
	void theKeyIsKeptAfterASecondTryThatSucceedsWhenTheFirstIsOver() {
		CompletableFuture<Void> triedAgain = new CompletableFuture<>();
		Shop retrying = exposedProxy(new Shop(this.work), (call) -> {
			Mono<?> own = (Mono<?>) proceed(call);
			return own.cast(Object.class)
				.timeout(Mono.fromFuture(this.patience, true), own.doOnSubscribe((any) -> triedAgain.complete(null)));
		});
		CompletableFuture<String> result = retrying.once().toFuture();
		eventually().until(() -> this.work.begun.get() == 1);
		this.patience.complete("over");
		assertThat(triedAgain).succeedsWithin(SOON);
		assertThat(this.work.begun).as("tries while the first one runs").hasValue(1);
		this.work.end.complete("done");
		assertThat(result).succeedsWithin(SOON).isEqualTo("done");
		assertThat(retrying.once().toFuture()).failsWithin(SOON)
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
		assertThat(this.work.begun).hasValue(2);
	}

	@Test
	void theKeyIsKeptAfterASecondCallThatSucceedsWhileTheBodyOfTheFirstBlocks() {
		Shop retrying = exposedProxy(new Shop(this.work), (call) -> {
			MethodInvocation again = ((ProxyMethodInvocation) call).invocableClone();
			return like(call, afterAnotherStep(call).cast(Object.class)
				.timeout(Mono.fromFuture(this.patience, true), (value) -> Mono.never(), afterAnotherStep(again)));
		});
		CompletableFuture<String> result = retrying.onceAndSlowAtFirst().toFuture();
		eventually().until(() -> this.work.begun.get() == 1);
		this.patience.complete("over");
		assertThat(result).succeedsWithin(SOON).isEqualTo("quick");
		this.work.end.complete("done");
		eventually().until(() -> held() == 0);
		assertThat(this.shop.once().toFuture()).failsWithin(SOON)
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
	}

	@Test
	void aMethodThatAdviceCallsAfterTheEndIsNotRunWithoutItsLock() {
		this.work.end.complete("done");
		CompletableFuture<MethodInvocation> late = new CompletableFuture<>();
		Shop answered = exposedProxy(new Shop(this.work), (call) -> {
			late.complete(call);
			return Mono.just("at once");
		});
		assertThat(answered.bodyBeforeMono().toFuture()).succeedsWithin(SOON);
		assertThatIllegalStateException().isThrownBy(late.join()::proceed)
			.withMessageContaining("the lock had been released");
		assertThat(this.work.begun).hasValue(0);
	}

	@ParameterizedTest
	@EnumSource(names = { "MONO", "FLUX" })
	void workThatAdviceSubscribesToAfterTheEndIsNotRunWithoutItsLock(Kind kind) {
		this.work.end.complete("done");
		CompletableFuture<Publisher<?>> late = new CompletableFuture<>();
		Shop answered = exposedProxy(new Shop(this.work), (call) -> {
			late.complete(proceed(call));
			return like(call, Flux.just("at once"));
		});
		assertThat(kind.call(answered)).succeedsWithin(SOON);
		assertThatIllegalStateException().isThrownBy(() -> Flux.from(late.join()).blockLast(SOON))
			.withMessageContaining("the lock had been released");
		assertThat(this.work.begun).hasValue(0);
	}

	@ParameterizedTest
	@EnumSource(names = { "MONO", "DEFERRED_FLUX" })
	void aResultThatAdviceHasCachedRunsAgainUnderTheNextLock(Kind kind) {
		this.work.end.complete("done");
		CompletableFuture<Publisher<?>> cache = new CompletableFuture<>();
		Shop cached = exposedProxy(new Shop(this.work), (call) -> {
			cache.complete(proceed(call));
			return cache.join();
		});
		assertThat(kind.call(cached)).succeedsWithin(SOON);
		assertThat(kind.call(cached)).succeedsWithin(SOON);
		assertThat(this.work.begun).hasValue(2);
	}

	@Test
	void anErrorThatReactorDoesNotSignalEndsTheCallAndItsLock() {
		assertThat(this.shop.unlinked().toFuture()).failsWithin(SOON)
			.withThrowableThat()
			.withCauseInstanceOf(NoClassDefFoundError.class);
		assertThat(held()).isZero();
	}

	private Object withTimeLimit(MethodInvocation call) {
		return like(call, afterAnotherStep(call).timeout(Mono.fromFuture(this.patience, true)));
	}

	/**
	 * The time of a limit runs from when its source is subscribed to: the step before.
	 */
	private static Flux<?> afterAnotherStep(MethodInvocation call) {
		return Mono.create(MonoSink::success).thenMany(Flux.defer(() -> proceed(call)));
	}

	private static Object like(MethodInvocation call, Flux<?> result) {
		return (call.getMethod().getReturnType() == Mono.class) ? Mono.fromDirect(result) : result;
	}

	private static Publisher<?> proceed(MethodInvocation call) {
		try {
			return (Publisher<?>) call.proceed();
		}
		catch (Throwable ex) {
			throw Exceptions.propagate(ex);
		}
	}

	enum Kind {

		MONO(Shop::mono), MONO_OF_A_FUTURE(Shop::monoOfFuture), BODY_BEFORE_A_MONO(Shop::bodyBeforeMono),
		FLUX(Shop::flux), DEFERRED_FLUX(Shop::deferredFlux), BODY_BEFORE_A_FLUX(Shop::bodyBeforeFlux);

		private final Function<Shop, Publisher<String>> method;

		Kind(Function<Shop, Publisher<String>> method) {
			this.method = method;
		}

		CompletableFuture<?> call(Shop shop) {
			return Flux.from(this.method.apply(shop)).collectList().toFuture();
		}

	}

	static final class Work {

		private final AtomicInteger begun = new AtomicInteger();

		private final CompletableFuture<String> end = new CompletableFuture<>();

		String run() {
			this.begun.incrementAndGet();
			return this.end.join();
		}

	}

	static class Shop {

		private final Work work;

		Shop(Work work) {
			this.work = work;
		}

		@DistributedLock(name = "stock")
		public Mono<String> mono() {
			return Mono.fromCallable(this.work::run);
		}

		@DistributedLock(name = "stock")
		public Mono<String> monoOfFuture() {
			return Mono.fromFuture(() -> CompletableFuture.completedFuture(this.work.run()));
		}

		@DistributedLock(name = "stock")
		public Mono<String> bodyBeforeMono() {
			return Mono.just(this.work.run());
		}

		@DistributedLock(name = "stock")
		public Flux<String> flux() {
			return Flux.range(0, 2).map((i) -> this.work.run());
		}

		@DistributedLock(name = "stock")
		public Flux<String> deferredFlux() {
			return Flux.defer(() -> Flux.just(this.work.run()));
		}

		@DistributedLock(name = "stock")
		public Flux<String> bodyBeforeFlux() {
			return Flux.just(this.work.run());
		}

		@DistributedLock(name = "stock")
		public Mono<String> unlinked() {
			return Mono.fromCallable(() -> {
				throw new NoClassDefFoundError("Warehouse");
			});
		}

		@DistributedLock(name = "order", keepFor = "1m", ttl = "1m", waitTime = "0s")
		public Mono<String> onceAndSlowAtFirst() {
			return Mono.just((this.work.begun.get() == 0) ? this.work.run() : "quick");
		}

		@DistributedLock(name = "order", keepFor = "1m", ttl = "1m", waitTime = "0s")
		public Mono<String> once() {
			return Mono.fromCallable(this.work::run);
		}

	}

}
