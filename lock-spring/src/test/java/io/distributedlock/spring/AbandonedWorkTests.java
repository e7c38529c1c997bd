package io.distributedlock.spring;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.async.AbandonedWork;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for work that continues after its caller, or advice inside the lock, has timed
 * out. The lock is released when all work has ended, and failures are logged.
 */
class AbandonedWorkTests extends LockedProxies {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final CapturedLog log = new CapturedLog(AbandonedWork.class.getName());

	private final CompletableFuture<String> work = new CompletableFuture<>();

	private final AtomicInteger calls = new AtomicInteger();

	private final Shop target = new Shop();

	@AfterEach
	void endWork() {
		this.work.complete("ended");
		this.log.close();
	}

	@Test
	void failureOfAFutureIsLoggedAfterItsCallerHasCancelled() {
		CompletableFuture<String> result = proxy(this.target).future(this::start);
		eventually().until(() -> this.calls.get() == 1);
		result.cancel(false);
		this.work.completeExceptionally(new IOException("Disk full"));
		assertLogged("Shop.future", IOException.class);
	}

	@Test
	void failureOfAMonoIsLoggedAfterAdviceHasTimedOut() {
		CompletableFuture<String> limit = new CompletableFuture<>();
		Shop shop = exposedProxy(this.target, (call) -> ((Mono<?>) call.proceed()).timeout(Mono.fromFuture(limit)));
		CompletableFuture<String> result = shop.mono(this::start).toFuture();
		eventually().until(() -> this.calls.get() == 1);
		limit.complete("elapsed");
		assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		this.work.completeExceptionally(new IOException("Disk full"));
		assertLogged("Shop.mono", IOException.class);
	}

	@Test
	void lossIsLoggedAfterAdviceHasReturnedAnEarlyResult() {
		Shop shop = exposedProxy(this.target, (call) -> {
			call.proceed();
			return CompletableFuture.completedFuture("pending");
		});
		assertThat(shop.future(this::start)).succeedsWithin(TIMEOUT).isEqualTo("pending");
		takeAway("stock");
		this.work.complete("sold");
		assertLogged("Shop.future", LockLostException.class);
	}

	@Test
	void retryThatIsCancelledWhileItWaitsIsNotRunAndReleasesTheLock() {
		Shop shop = exposedProxy(this.target, (call) -> {
			call.proceed();
			((CompletableFuture<?>) call.proceed()).cancel(false);
			return CompletableFuture.completedFuture("pending");
		});
		assertThat(shop.future(this::start)).succeedsWithin(TIMEOUT);
		assertThat(held()).isOne();
		this.work.complete("sold");
		eventually().until(() -> held() == 0);
		assertThat(this.calls).hasValue(1);
	}

	@Test
	void retryThatThrowsFailsTheResultAndReleasesTheLock() {
		CompletableFuture<Void> retried = new CompletableFuture<>();
		Shop shop = exposedProxy(this.target, (call) -> {
			call.proceed();
			Object retry = call.proceed();
			retried.complete(null);
			return retry;
		});
		CompletableFuture<String> result = shop.future(() -> {
			if (this.calls.get() > 0) {
				throw new IllegalStateException("Sold out");
			}
			return start();
		});
		assertThat(retried).succeedsWithin(TIMEOUT);
		this.work.complete("sold");
		assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("Sold out");
		assertThat(held()).isZero();
	}

	@Test
	void lockIsHeldForARetryThatAdviceStartsAfterItsResult() throws Throwable {
		CompletableFuture<MethodInvocation> invocation = new CompletableFuture<>();
		CompletableFuture<String> second = new CompletableFuture<>();
		Shop shop = exposedProxy(this.target, (call) -> {
			call.proceed();
			invocation.complete(call);
			return CompletableFuture.completedFuture("pending");
		});
		assertThat(shop.future(() -> (this.calls.incrementAndGet() == 1) ? this.work : second)).succeedsWithin(TIMEOUT);
		invocation.join().proceed();
		this.work.complete("sold");
		eventually().until(() -> this.calls.get() == 2);
		assertThat(held()).isOne();
		second.complete("sold");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void retryWhoseTaskDecoratorFailsReleasesTheLockAfterTheFirstCall(boolean failsToDecorate) {
		ThreadLocal<Boolean> retrying = ThreadLocal.withInitial(() -> false);
		Runnable failure = () -> {
			throw new IllegalStateException("No context");
		};
		TaskDecorator decorator = (task) -> {
			if (retrying.get() && failsToDecorate) {
				failure.run();
			}
			return retrying.get() ? failure : task;
		};
		CompletableFuture<Void> retried = new CompletableFuture<>();
		Shop shop = decoratedProxy(decorator, (call) -> {
			call.proceed();
			retrying.set(true);
			try {
				return call.proceed();
			}
			finally {
				retrying.remove();
				retried.complete(null);
			}
		});
		CompletableFuture<String> result = shop.future(this::start);
		assertThat(retried).succeedsWithin(TIMEOUT);
		assertThat(held()).isOne();
		this.work.complete("sold");
		assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("No context");
		eventually().until(() -> held() == 0);
		assertThat(this.calls).hasValue(1);
	}

	@Test
	void contentionReachesTheCallerIfTheTaskDecoratorFails() {
		Shop shop = decoratedProxy((task) -> () -> {
			throw new IllegalStateException("No context");
		}, MethodInvocation::proceed);
		Lease other = this.engine.acquire(LockRequest.of("stock").withOwner(LockOwner.create("other")));
		assertThat(shop.future(this::start)).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
		other.release();
	}

	private Shop decoratedProxy(TaskDecorator decorator, MethodInterceptor inner) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(this.target);
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.engine, () -> settings, (text) -> text,
				() -> false, () -> List.of(decorator)));
		factory.addAdvice(inner);
		return (Shop) factory.getProxy();
	}

	private CompletableFuture<String> start() {
		this.calls.incrementAndGet();
		return this.work;
	}

	private void assertLogged(String method, Class<? extends Throwable> failure) {
		eventually().untilAsserted(() -> assertThat(this.log.containing(failure.getName())).singleElement()
			.asString()
			.startsWith("WARN")
			.contains(method));
	}

	static class Shop {

		@DistributedLock(name = "stock", waitTime = "0s")
		public CompletableFuture<String> future(Supplier<CompletableFuture<String>> work) {
			return work.get();
		}

		@DistributedLock(name = "stock")
		public Mono<String> mono(Supplier<CompletableFuture<String>> work) {
			return Mono.fromFuture(work);
		}

	}

}
