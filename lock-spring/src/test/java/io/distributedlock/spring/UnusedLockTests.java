package io.distributedlock.spring;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.template.DefaultReactiveLockTemplate;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that a call whose method did not run releases its lock without the minimum hold.
 */
class UnusedLockTests extends LockedProxies {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final AspectSettings SETTINGS = new AspectSettings(true, LockSettings.DEFAULTS,
			(name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null);

	private final Job target = new Job();

	private final Job job = proxy(this.target);

	private final Queue<Runnable> postponed = new ConcurrentLinkedQueue<>();

	@AfterEach
	void resetScheduleHook() {
		Schedulers.resetOnScheduleHook(getClass().getName());
	}

	@Test
	void skippedJobRunsAtItsNextTrigger() {
		Lease other = this.engine.acquire(LockRequest.of("catalog").withOwner(LockOwner.create("other")));
		this.job.rebuild();
		other.close();
		assertThat(this.target.runs).hasValue(0);
		this.job.rebuild();
		assertThat(this.target.runs).hasValue(1);
		assertThat(isFree()).isFalse();
	}

	@Test
	void futureThatIsCancelledBeforeItsMethodBeginsFreesTheLock() {
		CompletableFuture<String> result = decorated((task) -> () -> this.postponed.add(task)).future();
		eventually().until(() -> !this.postponed.isEmpty());
		result.cancel(false);
		this.postponed.remove().run();
		assertFreedWithoutARun();
	}

	@Test
	void futureWhoseTaskIsRejectedFreesTheLock() {
		assertThat(decorated((task) -> () -> {
			throw new RejectedExecutionException();
		}).future()).failsWithin(TIMEOUT);
		assertFreedWithoutARun();
	}

	@Test
	void futureWhoseContextCannotBeCapturedFreesTheLock() {
		AtomicInteger captures = new AtomicInteger();
		assertThat(decorated((task) -> {
			if (captures.incrementAndGet() > 1) {
				throw new IllegalStateException("The request has ended");
			}
			return task;
		}).future()).failsWithin(TIMEOUT);
		assertFreedWithoutARun();
	}

	@ParameterizedTest
	@ValueSource(strings = { "Mono", "Flux", "acquire" })
	void subscriptionThatIsCancelledBeforeItReceivesTheLockFreesIt(String kind) {
		Schedulers.onScheduleHook(getClass().getName(), (task) -> () -> this.postponed.add(task));
		Disposable subscription = switch (kind) {
			case "Mono" -> this.job.mono().subscribe();
			case "Flux" -> this.job.flux().subscribe();
			default -> new DefaultReactiveLockTemplate(this.engine, SETTINGS)
				.acquire(LockRequest.of("job").withMinHold(Duration.ofMinutes(5)))
				.subscribe();
		};
		eventually().until(() -> held() == 1 && !this.postponed.isEmpty());
		subscription.dispose();
		this.postponed.remove().run();
		assertFreedWithoutARun();
	}

	@ParameterizedTest
	@ValueSource(strings = { "future", "Mono", "Flux" })
	void methodThatRanAndFailedLeavesItsMinimumHold(String kind) {
		CompletableFuture<String> result = switch (kind) {
			case "future" -> this.job.future();
			case "Mono" -> this.job.mono().toFuture();
			default -> this.job.flux().last().toFuture();
		};
		assertThat(result).failsWithin(TIMEOUT);
		assertThat(this.target.runs).hasValue(1);
		assertThat(isFree()).isFalse();
	}

	private void assertFreedWithoutARun() {
		eventually().until(this::isFree);
		assertThat(this.target.runs).hasValue(0);
	}

	private boolean isFree() {
		Optional<Lease> lease = this.engine.tryAcquire(LockRequest.of("job").withWaitTime(Duration.ZERO));
		lease.ifPresent(Lease::release);
		return lease.isPresent();
	}

	private Job decorated(TaskDecorator decorator) {
		ProxyFactory factory = new ProxyFactory(this.target);
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.engine, () -> SETTINGS, (text) -> text,
				() -> false, () -> List.of(decorator)));
		return (Job) factory.getProxy();
	}

	static class Job {

		final AtomicInteger runs = new AtomicInteger();

		@DistributedLock(name = "job", waitTime = "0s", minHold = "5m", onFailure = OnFailure.SKIP)
		@DistributedLock(name = "catalog", waitTime = "0s", onFailure = OnFailure.SKIP)
		public void rebuild() {
			this.runs.incrementAndGet();
		}

		@DistributedLock(name = "job", minHold = "5m")
		public CompletableFuture<String> future() {
			return CompletableFuture.failedFuture(run());
		}

		@DistributedLock(name = "job", minHold = "5m")
		public Mono<String> mono() {
			return Mono.error(run());
		}

		@DistributedLock(name = "job", minHold = "5m")
		public Flux<String> flux() {
			return Flux.error(run());
		}

		private Exception run() {
			this.runs.incrementAndGet();
			return new IllegalStateException("The job failed");
		}

	}

}
