package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * {@code onFailure = SKIP} hides contention, but neither a failure nor a shutdown.
 */
@ExtendWith(OutputCaptureExtension.class)
class SkippedCallTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
		.withBean(Jobs.class)
		.withPropertyValues("distributed-lock.store=memory");

	private final AtomicInteger attempts = new AtomicInteger();

	private final Runnable failsOnce = () -> {
		if (this.attempts.incrementAndGet() == 1) {
			throw new IllegalStateException("The mail server is busy");
		}
	};

	@ParameterizedTest
	@EnumSource
	void retryThatMinHoldPreventsThrowsTheFailure(Style style, CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock.locks.job.min-hold=1m").run((context) -> {
			Jobs jobs = withRetry(context.getBean(Jobs.class));
			assertThatException().isThrownBy(() -> style.call.accept(jobs, this.failsOnce))
				.withMessageContaining("The mail server is busy");
			// A later call is not a retry, and is skipped.
			style.call.accept(jobs, this.failsOnce);
			assertThat(this.attempts).hasValue(1);
			assertThat(output).containsOnlyOnce("replace minHold with keepFor");
		});
	}

	@ParameterizedTest
	@EnumSource
	void keepForAllowsTheRetryAndSkipsLaterCalls(Style style, CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock.locks.job.keep-for=1m").run((context) -> {
			Jobs jobs = withRetry(context.getBean(Jobs.class));
			style.call.accept(jobs, this.failsOnce);
			style.call.accept(jobs, this.failsOnce);
			assertThat(this.attempts).hasValue(2);
			assertThat(output).doesNotContain("replace minHold");
		});
	}

	@ParameterizedTest
	@EnumSource
	void callDuringAShutdownIsNotSkipped(Style style) {
		this.runner.run((context) -> {
			context.getBean(LockEngine.class).stop(Duration.ZERO);
			assertThatException().isThrownBy(() -> style.call.accept(context.getBean(Jobs.class), this.failsOnce))
				.withMessageContaining("shutting down");
			assertThat(this.attempts).hasValue(0);
		});
	}

	@Test
	void interruptedCallIsNotSkipped() {
		this.runner.withPropertyValues("distributed-lock.locks.job.wait-time=20s").run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			Lease other = context.getBean(LockEngine.class).acquireAsync(LockRequest.of("job")).join();
			Thread.currentThread().interrupt();
			Throwable failure = catchThrowable(() -> jobs.blocking(this.failsOnce));
			assertThat(Thread.interrupted()).isTrue();
			other.release();
			assertThat(failure).isInstanceOf(LockNotAcquiredException.class).hasMessageContaining("interrupted");
		});
	}

	/** Retries once, in the way that the retry advice of Spring and of AspectJ does. */
	private static Jobs withRetry(Jobs jobs) {
		((Advised) jobs).addAdvice(0, (MethodInterceptor) (invocation) -> {
			ProxyMethodInvocation proxied = (ProxyMethodInvocation) invocation;
			try {
				Object result = proxied.invocableClone().proceed();
				if (result instanceof CompletableFuture<?> future) {
					future.join();
				}
				return (result instanceof Mono<?> mono) ? mono.retry(1) : result;
			}
			catch (RuntimeException ex) {
				return proxied.invocableClone().proceed();
			}
		});
		return jobs;
	}

	enum Style {

		BLOCKING(Jobs::blocking), FUTURE((jobs, work) -> jobs.future(work).join()),
		MONO((jobs, work) -> jobs.mono(work).block(Duration.ofSeconds(20)));

		private final BiConsumer<Jobs, Runnable> call;

		Style(BiConsumer<Jobs, Runnable> call) {
			this.call = call;
		}

	}

	@DistributedLock(name = "job", waitTime = "0s", onFailure = OnFailure.SKIP)
	static class Jobs {

		public void blocking(Runnable work) {
			work.run();
		}

		public CompletableFuture<Void> future(Runnable work) {
			return CompletableFuture.runAsync(work, Runnable::run);
		}

		public Mono<Void> mono(Runnable work) {
			return Mono.fromRunnable(work);
		}

	}

}
