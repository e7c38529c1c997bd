package io.distributedlock.spring;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for methods with several lock annotations.
 */
class SeveralAnnotationsTests extends LockedProxies {

	private final Shop shop = proxy(new Shop());

	@ParameterizedTest
	@EnumSource
	void allLocksAreHeld(Style style) {
		assertThat(style.call.apply(this.shop)).isEqualTo("[payment:ann, stock:tea]");
	}

	@ParameterizedTest
	@EnumSource
	void skippedCallKeepsNoKey(Style style) {
		Lease stock = holdElsewhere("stock", "tea");
		assertThat(style.call.apply(this.shop)).isNull();
		stock.close();
		assertThat(style.call.apply(this.shop)).isEqualTo("[payment:ann, stock:tea]");
	}

	@ParameterizedTest
	@EnumSource
	void failureIsHandledByTheAnnotationOfTheLockThatWasNotAcquired(Style style) {
		Lease payment = holdElsewhere("payment", "ann");
		assertThat(style.call.apply(this.shop)).isEqualTo("fallback");
		payment.close();
	}

	@ParameterizedTest
	@EnumSource
	void onlyTheLockWithKeepForIsKept(Style style) {
		style.call.apply(this.shop);
		holdElsewhere("stock", "tea").close();
		assertThat(style.call.apply(this.shop)).isEqualTo("fallback");
	}

	@Test
	void skipOfOneLockDoesNotApplyToAnother() {
		Lease strict = holdElsewhere("strict");
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(this.shop::skipsOne);
		strict.close();
		Lease skipped = holdElsewhere("skipped");
		assertThat(this.shop.skipsOne()).isEmpty();
		skipped.close();
	}

	@Test
	void eachConditionAppliesToItsOwnLock() {
		assertThat(this.shop.conditional(true, true)).isEqualTo("[first, second]");
		assertThat(this.shop.conditional(false, true)).isEqualTo("[second]");
		assertThat(this.shop.conditional(false, false)).isEqualTo("[]");
	}

	@Test
	void sameKeyIsAcquiredOnceInTheStrongerMode() {
		assertThat(this.shop.copy("a", "a")).containsExactly(LockMode.WRITE);
	}

	@Test
	void exclusionWithOppositeOrderOfAnnotationsAndKeysDoesNotDeadlock() {
		Section section = new Section();
		ExecutorService callers = Executors.newFixedThreadPool(4);
		try {
			CompletableFuture.allOf(IntStream.range(0, 400).mapToObj((i) -> CompletableFuture.runAsync(() -> {
				if (i % 2 == 0) {
					this.shop.forward("a", "b", section);
				}
				else {
					this.shop.backward("b", "a", section);
				}
			}, callers)).toArray(CompletableFuture<?>[]::new)).join();
		}
		finally {
			callers.shutdownNow();
		}
		assertThat(section.begun).hasValue(400);
		assertThat(section.overlaps).hasValue(0);
	}

	private Lease holdElsewhere(String name, Object... key) {
		return this.engine
			.acquire(LockRequest.of(name, key).withWaitTime(Duration.ZERO).withOwner(LockOwner.create("elsewhere")));
	}

	private static String heldLocks() {
		return LockContext.leases().stream().map((lease) -> lease.key().id()).sorted().toList().toString();
	}

	enum Style {

		BLOCKING((shop) -> shop.blocking("ann", "tea")), FUTURE((shop) -> shop.future("ann", "tea").join()),
		MONO((shop) -> shop.mono("ann", "tea").block()), FLUX((shop) -> shop.flux("ann", "tea").blockLast());

		private final Function<Shop, String> call;

		Style(Function<Shop, String> call) {
			this.call = call;
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock(name = "stock", key = "#p1", waitTime = "0s", onFailure = OnFailure.SKIP)
	@interface LocksStock {

	}

	static class Shop {

		@DistributedLock(name = "payment", key = "#p0", keepFor = "1m", waitTime = "0s", fallback = "paid")
		@LocksStock
		public String blocking(String customer, String product) {
			return heldLocks();
		}

		String paid(String customer, String product) {
			return "fallback";
		}

		@DistributedLock(name = "payment", key = "#p0", keepFor = "1m", waitTime = "0s", fallback = "paidFuture")
		@LocksStock
		public CompletableFuture<String> future(String customer, String product) {
			return CompletableFuture.completedFuture(heldLocks());
		}

		CompletableFuture<String> paidFuture(String customer, String product) {
			return CompletableFuture.completedFuture("fallback");
		}

		@LocksStock
		@DistributedLock(name = "payment", key = "#p0", keepFor = "1m", waitTime = "0s", fallback = "paidMono")
		public Mono<String> mono(String customer, String product) {
			return Mono.just(heldLocks());
		}

		Mono<String> paidMono(String customer, String product) {
			return Mono.just("fallback");
		}

		@LocksStock
		@DistributedLock(name = "payment", key = "#p0", keepFor = "1m", waitTime = "0s", fallback = "paidFlux")
		public Flux<String> flux(String customer, String product) {
			return Flux.just(heldLocks());
		}

		Flux<String> paidFlux(String customer, String product) {
			return Flux.just("fallback");
		}

		@DistributedLock(name = "strict", waitTime = "0s")
		@DistributedLock(name = "skipped", waitTime = "0s", onFailure = OnFailure.SKIP)
		public Optional<String> skipsOne() {
			return Optional.of("ran");
		}

		@DistributedLock(name = "first", condition = "#first")
		@DistributedLock(name = "second", condition = "#second")
		public String conditional(boolean first, boolean second) {
			return heldLocks();
		}

		@DistributedLock(name = "file", key = "#from", mode = LockMode.READ)
		@DistributedLock(name = "file", key = "#to")
		public List<LockMode> copy(String from, String to) {
			return LockContext.leases().stream().map(Lease::mode).toList();
		}

		@DistributedLock(name = "account", key = "#from", waitTime = "10s")
		@DistributedLock(name = "account", key = "#to", waitTime = "10s")
		@DistributedLock(name = "ledger", waitTime = "10s")
		public void forward(String from, String to, Section section) {
			section.enter();
			section.leave();
		}

		@DistributedLock(name = "ledger", waitTime = "10s")
		@DistributedLock(name = "account", key = "#from", waitTime = "10s")
		@DistributedLock(name = "account", key = "#to", waitTime = "10s")
		public void backward(String from, String to, Section section) {
			section.enter();
			section.leave();
		}

	}

}
