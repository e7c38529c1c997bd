package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.LockStatistics;
import io.distributedlock.spring.leader.LeaderElection;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * The executor beans that continue with their tasks after they are destroyed, because
 * they were shut down without waiting for termination.
 */
final class DrainingExecutors {

	/**
	 * An executor that uses no lock for this long does not delay the shutdown further.
	 */
	private static final Duration LONGEST_IDLE = Duration.ofSeconds(2);

	private static final Duration POLL = Duration.ofMillis(10);

	private final List<Object> singletons;

	/** A leader's lock waits for the executors, so they must not wait for that lock. */
	private final List<String> leaderLocks;

	DrainingExecutors(ConfigurableListableBeanFactory beanFactory) {
		this.singletons = Arrays.stream(beanFactory.getSingletonNames())
			.map(beanFactory::getSingleton)
			.filter(DrainingExecutors::isDraining)
			.toList();
		// A lookup by type is not allowed while the beans are destroyed.
		this.leaderLocks = Arrays.stream(beanFactory.getSingletonNames())
			.map(beanFactory::getSingleton)
			.filter(LeaderElection.class::isInstance)
			.map((election) -> ((LeaderElection) election).name())
			.toList();
	}

	/**
	 * Waits until the executors have terminated, as long as locks are in use.
	 */
	void await(LockInspector engine, Duration timeout) {
		long start = System.nanoTime();
		long lastUse = start;
		List<LockStatistics> before = statistics(engine);
		while (this.singletons.stream().anyMatch(DrainingExecutors::isDraining) && isWithin(timeout, start)
				&& isWithin(LONGEST_IDLE, lastUse) && !Thread.currentThread().isInterrupted()) {
			LockSupport.parkNanos(POLL.toNanos());
			List<LockStatistics> statistics = statistics(engine);
			if (!statistics.equals(before) || engine.held().stream().anyMatch((lock) -> isWork(lock.key().name()))
					|| engine.waiting().stream().anyMatch((lock) -> isWork(lock.key().name()))) {
				lastUse = System.nanoTime();
			}
			before = statistics;
		}
	}

	private List<LockStatistics> statistics(LockInspector engine) {
		return engine.statistics().stream().filter((lock) -> isWork(lock.name())).toList();
	}

	private boolean isWork(String lockName) {
		return !this.leaderLocks.contains(lockName);
	}

	private static boolean isWithin(Duration limit, long since) {
		return Duration.ofNanos(System.nanoTime() - since).compareTo(limit) < 0;
	}

	private static boolean isDraining(@Nullable Object bean) {
		try {
			if (bean instanceof ThreadPoolTaskExecutor executor) {
				return isDraining(executor.getThreadPoolExecutor());
			}
			if (bean instanceof ThreadPoolTaskScheduler scheduler) {
				return isDraining(scheduler.getScheduledExecutor());
			}
			return bean instanceof ExecutorService executor && executor.isShutdown() && !executor.isTerminated();
		}
		catch (IllegalStateException | UnsupportedOperationException ex) {
			// An executor that was never initialized, or that its container manages.
			return false;
		}
	}

}
