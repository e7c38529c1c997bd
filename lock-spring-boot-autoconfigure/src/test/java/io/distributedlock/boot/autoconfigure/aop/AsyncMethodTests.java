package io.distributedlock.boot.autoconfigure.aop;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests Spring's advice outside the lock of a method that returns a future or a
 * {@code Mono}.
 */
@Tag("gate")
@ExtendWith(OutputCaptureExtension.class)
class AsyncMethodTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final List<Thread> threads = new CopyOnWriteArrayList<>();

	private final List<Long> tokens = new CopyOnWriteArrayList<>();

	private final ApplicationContextRunner withoutAsync = AuditedApplications.runner()
		.withUserConfiguration(Resilience.class)
		.withBean(Jobs.class);

	private final ApplicationContextRunner runner = this.withoutAsync.withUserConfiguration(Asynchronous.class)
		.withBean("direct", Executor.class, () -> Runnable::run)
		.withBean("taskExecutor", Executor.class, () -> (task) -> {
			Thread thread = new Thread(task);
			this.threads.add(thread);
			thread.start();
		});

	@Test
	void eachRetryAcquiresTheLockAndRunsOnTheExecutor(CapturedOutput output) {
		this.runner.run((context) -> {
			assertThat(context.getBean(Jobs.class).retried(this::failTwice)).succeedsWithin(TIMEOUT)
				.isSameAs(this.threads.get(0));
			assertThat(this.tokens).hasSize(3).doesNotHaveDuplicates();
			assertThat(output).doesNotContain("has no effect");
		});
	}

	@Test
	void lockIsHeldUntilTheFutureFailsAndThatFailureIsNotRetried() {
		this.runner.run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			AtomicInteger calls = new AtomicInteger();
			CompletableFuture<Object> pending = new CompletableFuture<>().orTimeout(1, TimeUnit.MINUTES);
			CompletableFuture<Object> result = jobs.retried(() -> {
				calls.incrementAndGet();
				return pending;
			});
			await().until(() -> calls.get() == 1);
			assertThat(jobs.retried(this::failTwice)).failsWithin(TIMEOUT)
				.withThrowableThat()
				.withCauseInstanceOf(LockNotAcquiredException.class);
			pending.completeExceptionally(new ArithmeticException());
			assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(ArithmeticException.class);
			assertThat(calls).hasValue(1);
		});
	}

	@Test
	void concurrencyLimitApplies() {
		this.runner.run((context) -> {
			AtomicInteger started = new AtomicInteger();
			CompletableFuture<Object> proceed = new CompletableFuture<>().orTimeout(1, TimeUnit.MINUTES);
			List<CompletableFuture<Object>> results = IntStream.range(0, 8)
				.mapToObj((key) -> context.getBean(Jobs.class).limited(key, () -> {
					started.incrementAndGet();
					return CompletableFuture.completedFuture(proceed.join());
				}))
				.toList();
			await().until(() -> started.get() >= 2
					&& this.threads.stream().allMatch((thread) -> thread.getState() == Thread.State.WAITING));
			assertThat(started).hasValue(2);
			proceed.complete("done");
			results.forEach((result) -> assertThat(result).succeedsWithin(TIMEOUT));
		});
	}

	@Test
	void interruptEndsTheWait() {
		this.runner.run((context) -> {
			LockEngine locks = context.getBean(LockEngine.class);
			Lease lease = locks.acquire(LockRequest.of("job", 1));
			CompletableFuture<Object> result = context.getBean(Jobs.class).limited(1, this::failTwice);
			await().until(() -> !locks.waiting().isEmpty());
			this.threads.get(0).interrupt();
			assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(InterruptedException.class);
			await().until(() -> locks.waiting().isEmpty());
			lease.close();
			assertThat(locks.held()).isEmpty();
			assertThat(this.tokens).isEmpty();
		});
	}

	@Test
	void methodDoesNotJoinTheTransactionOfACallerThatRunsTheTask() {
		this.runner.run((context) -> {
			TransactionSynchronizationManager.bindResource(this, "connection");
			try {
				assertThat(context.getBean(Jobs.class).direct(this::failTwice)).succeedsWithin(TIMEOUT)
					.isNotSameAs(Thread.currentThread());
			}
			finally {
				TransactionSynchronizationManager.unbindResource(this);
			}
		});
	}

	@Test
	void disabledAdviceIsReportedWithoutFailingStartup(CapturedOutput output) {
		this.withoutAsync.run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(output.getAll()).containsPattern("retried.*@Retryable has no effect")
				.containsPattern("limited.*@ConcurrencyLimit has no effect");
		});
	}

	@Test
	void eachRetryOfAMonoAcquiresTheLockWithoutAWarning(CapturedOutput output) {
		this.runner.withBean(ReactiveJobs.class).run((context) -> {
			context.getBean(ReactiveJobs.class).retried(this::failTwice).block(TIMEOUT);
			assertThat(this.tokens).hasSize(3).doesNotHaveDuplicates();
			assertThat(output).doesNotContain("@Retryable has no effect");
		});
	}

	@Test
	void concurrencyLimitOfAMonoIsReported(CapturedOutput output) {
		this.runner.withBean(ReactiveJobs.class).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(output.getAll()).containsPattern("ReactiveJobs.*limited.*@ConcurrencyLimit has no effect");
		});
	}

	private CompletableFuture<Object> failTwice() {
		this.tokens.add(LockContext.current().orElseThrow().fencingToken());
		if (this.tokens.size() < 3) {
			throw new IllegalStateException("Busy");
		}
		return CompletableFuture.completedFuture(Thread.currentThread());
	}

	@EnableResilientMethods
	static class Resilience {

	}

	@EnableAsync
	static class Asynchronous {

	}

	static class Jobs {

		@Async
		@Retryable(maxRetries = 2, delay = 0)
		@DistributedLock(name = "job", waitTime = "0s")
		public CompletableFuture<Object> retried(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async("direct")
		@Retryable(delay = 0)
		@DistributedLock(name = "job", waitTime = "0s")
		public CompletableFuture<Object> direct(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@ConcurrencyLimit(2)
		@DistributedLock(name = "job", key = "#key", waitTime = "60s")
		public CompletableFuture<Object> limited(int key, Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

	}

	static class ReactiveJobs {

		@Retryable(maxRetries = 2, delay = 0)
		@DistributedLock(name = "job", waitTime = "60s")
		public Mono<Object> retried(Supplier<CompletableFuture<Object>> body) {
			return Mono.fromFuture(body.get());
		}

		@ConcurrencyLimit(2)
		@DistributedLock(name = "job", key = "#key", waitTime = "60s")
		public Mono<Integer> limited(int key) {
			return Mono.just(key);
		}

	}

}
