package io.distributedlock.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

import io.reactivex.rxjava3.core.Single;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.adapter.JdkFlowAdapter;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Callers that lose their patience while the work runs, which cannot be stopped: nobody
 * runs beside it.
 */
@Tag("gate")
class ImpatientCallerTests extends LockedProxies {

	private static final Logger logger = LoggerFactory.getLogger(ImpatientCallerTests.class);

	private static final int CALLS = 1000;

	private static final int KEYS = 20;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final Shop shop = proxy(new Shop(this.threads));

	@AfterEach
	void stop() {
		this.threads.shutdown();
	}

	/**
	 * Begins a call and says how its caller loses its patience.
	 */
	enum Kind {

		FUTURE_WITH_TIMEOUT((shop, call) -> {
			CompletableFuture<String> result = shop.future(call);
			return () -> result.orTimeout(1, TimeUnit.MICROSECONDS);
		}),

		FUTURE_CANCELLED((shop, call) -> {
			CompletableFuture<String> result = shop.future(call);
			return () -> result.cancel(true);
		}),

		FUTURE_COMPLETED_ON_TIMEOUT((shop, call) -> {
			CompletableFuture<String> result = shop.future(call);
			return () -> result.completeOnTimeout("none", 1, TimeUnit.MICROSECONDS);
		}),

		FUTURE_OBTRUDED((shop, call) -> {
			CompletableFuture<String> result = shop.future(call);
			return () -> result.obtrudeValue("none");
		}),

		STAGE((shop, call) -> {
			CompletableFuture<String> result = shop.stage(call).toCompletableFuture();
			return () -> result.cancel(true);
		}),

		FUTURE_OF_SEVERAL_LOCKS((shop, call) -> {
			CompletableFuture<String> result = shop.several(call);
			return () -> result.cancel(true);
		}),

		MONO((shop, call) -> disposing(shop.mono(call).subscribe())),

		MONO_WITH_TIMEOUT((shop, call) -> {
			CompletableFuture<String> result = shop.mono(call).timeout(Mono.fromFuture(call.patience)).toFuture();
			return () -> call.patience.complete(null);
		}),

		MONO_OF_A_FUTURE((shop, call) -> disposing(shop.monoOfFuture(call).subscribe())),

		MONO_OF_SEVERAL_LOCKS((shop, call) -> disposing(shop.severalInMono(call).subscribe())),

		SINGLE((shop, call) -> shop.single(call).subscribe()::dispose),

		FLUX_OF_A_LOOP((shop, call) -> disposing(shop.created(call).subscribe())),

		FLUX_OF_A_LOOP_TAKEN_ONE((shop, call) -> {
			CompletableFuture<String> first = shop.created(call).next().toFuture();
			return first::join;
		}),

		FLUX_ON_DEMAND((shop, call) -> disposing(shop.generated(call).subscribe())),

		FLUX_OF_PARALLEL_WORK((shop, call) -> disposing(shop.parallel(call).subscribe())),

		FLUX_OF_FUTURES((shop, call) -> disposing(shop.futures(call).subscribe())),

		FLOW_PUBLISHER((shop, call) -> disposing(JdkFlowAdapter.flowPublisherToFlux(shop.flow(call)).subscribe()));

		private final Beginning beginning;

		Kind(Beginning beginning) {
			this.beginning = beginning;
		}

		private static Runnable disposing(Disposable subscription) {
			return subscription::dispose;
		}

	}

	@ParameterizedTest
	@EnumSource
	void nobodyRunsBesideTheWorkOfACallerThatHasGone(Kind kind) {
		long start = System.nanoTime();
		List<Place> places = new ArrayList<>();
		List<CompletableFuture<Void>> callers = new ArrayList<>();
		for (int i = 0; i < KEYS; i++) {
			String key = "k" + i;
			Place place = new Place();
			places.add(place);
			callers.add(CompletableFuture.runAsync(() -> callAndLeave(kind, key, place), this.threads));
		}
		assertThat(CompletableFuture.allOf(callers.toArray(CompletableFuture<?>[]::new)))
			.succeedsWithin(Duration.ofSeconds(60));
		eventually().until(() -> held() == 0);
		int begun = places.stream().mapToInt((place) -> place.begun).sum();
		logger.info("{}: {} pieces of work in {} calls, {} ms", kind, begun, CALLS,
				TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
		assertThat(begun).isGreaterThanOrEqualTo(CALLS);
		assertThat(places).allSatisfy((place) -> assertThat(place.met).isZero());
	}

	private void callAndLeave(Kind kind, String key, Place place) {
		for (int i = 0; i < CALLS / KEYS; i++) {
			Call call = new Call(key, place);
			Runnable leave = kind.beginning.begin(this.shop, call);
			call.awaitWork();
			leave.run();
		}
	}

	/**
	 * Notices a call that meets the work of another one.
	 */
	private static final class Place {

		private Call last;

		private int inside;

		private int begun;

		private int met;

		synchronized void enter(Call call) {
			if (this.inside > 0 && this.last != call) {
				this.met++;
			}
			this.last = call;
			this.inside++;
			this.begun++;
		}

		synchronized void leave() {
			this.inside--;
		}

	}

	private interface Beginning {

		Runnable begin(Shop shop, Call call);

	}

	/**
	 * One call, whose work blocks and heeds no interrupt.
	 */
	public static final class Call {

		final String key;

		final CompletableFuture<Void> patience = new CompletableFuture<>();

		private final Place place;

		private final CountDownLatch begun = new CountDownLatch(1);

		Call(String key, Place place) {
			this.key = key;
			this.place = place;
		}

		public String key() {
			return this.key;
		}

		void awaitWork() {
			try {
				assertThat(this.begun.await(30, TimeUnit.SECONDS)).isTrue();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				throw new IllegalStateException(ex);
			}
		}

		String work() {
			this.place.enter(this);
			this.begun.countDown();
			long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(1);
			while (System.nanoTime() < end) {
				Thread.yield();
			}
			this.place.leave();
			return "done";
		}

	}

	static class Shop {

		private final ExecutorService threads;

		Shop(ExecutorService threads) {
			this.threads = threads;
		}

		private CompletableFuture<String> begin(Call call) {
			return CompletableFuture.supplyAsync(call::work, this.threads);
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public CompletableFuture<String> future(Call call) {
			return begin(call);
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public CompletionStage<String> stage(Call call) {
			return begin(call);
		}

		@DistributedLock(name = "stock", lockAll = { "#call.key", "#call.key + 'b'" }, waitTime = "1m")
		public CompletableFuture<String> several(Call call) {
			return begin(call);
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Mono<String> mono(Call call) {
			return Mono.fromCallable(call::work).subscribeOn(Schedulers.boundedElastic());
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Mono<String> monoOfFuture(Call call) {
			return Mono.fromFuture(() -> begin(call));
		}

		@DistributedLock(name = "stock", lockAll = { "#call.key", "#call.key + 'b'" }, waitTime = "1m")
		public Mono<String> severalInMono(Call call) {
			return Mono.fromFuture(() -> begin(call));
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Single<String> single(Call call) {
			return Single.fromCallable(call::work).subscribeOn(io.reactivex.rxjava3.schedulers.Schedulers.io());
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Flux<String> created(Call call) {
			return Flux.<String>create((sink) -> {
				for (int i = 0; i < 3; i++) {
					sink.next(call.work());
				}
				sink.complete();
			}).subscribeOn(Schedulers.boundedElastic());
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Flux<String> generated(Call call) {
			return Flux.<String>generate((sink) -> sink.next(call.work())).subscribeOn(Schedulers.boundedElastic());
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Flux<String> parallel(Call call) {
			return Flux.range(0, 3)
				.flatMap((i) -> Mono.fromCallable(call::work).subscribeOn(Schedulers.boundedElastic()));
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Flux<String> futures(Call call) {
			return Flux.range(0, 3).concatMap((i) -> Mono.fromFuture(() -> begin(call)));
		}

		@DistributedLock(name = "stock", key = "#call.key", waitTime = "1m")
		public Flow.Publisher<String> flow(Call call) {
			Publisher<String> created = Mono.fromCallable(call::work).subscribeOn(Schedulers.boundedElastic()).flux();
			return JdkFlowAdapter.publisherToFlowPublisher(created);
		}

	}

}
