package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/**
 * Work that uses no lock and does not depend on an election.
 */
final class UnrelatedWork {

	private UnrelatedWork() {
	}

	/** A scheduler that Spring does not stop, and on which one run follows another. */
	static class FrequentJob {

		@Bean
		ScheduledTaskRegistrar frequentJob() {
			ScheduledTaskRegistrar tasks = new ScheduledTaskRegistrar();
			tasks.addFixedRateTask(() -> LockSupport.parkNanos(Duration.ofMillis(100).toNanos()),
					Duration.ofMillis(50));
			return tasks;
		}

	}

	/** A task that outlasts the termination period of its executor. */
	static class LongExport {

		private final CompletableFuture<Boolean> mayFinish = new CompletableFuture<>();

		@Bean
		ThreadPoolTaskExecutor exports() {
			ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
			executor.setWaitForTasksToCompleteOnShutdown(true);
			executor.setAwaitTerminationSeconds(1);
			return executor;
		}

		void begin(ThreadPoolTaskExecutor exports) {
			CompletableFuture<Boolean> begun = new CompletableFuture<>();
			exports.execute(() -> {
				begun.complete(true);
				this.mayFinish.join();
			});
			Waits.until("the export", begun::isDone);
		}

		void finish() {
			this.mayFinish.complete(true);
		}

	}

}
