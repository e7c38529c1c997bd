package io.distributedlock.spring.leader;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.context.Lifecycle;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.config.TaskExecutionOutcome;

/**
 * The tasks that Spring's schedulers and executors had begun at one moment. An entry is
 * removed when its tasks are known to have ended, so any thread can check the entries.
 * Only the thread that releases the lock adds further ones.
 */
final class RunningTasks {

	private static final Duration RECHECK = Duration.ofMillis(10);

	private final List<Run> runs = new CopyOnWriteArrayList<>();

	private final List<Pool> pools = new CopyOnWriteArrayList<>();

	/** The executors to which the tasks can pass work. Empty after the second check. */
	private final Map<String, ThreadPoolTaskExecutor> executors = new ConcurrentHashMap<>();

	/** Completes if the second check finds a task. */
	final CompletableFuture<Boolean> passedOn = new CompletableFuture<>();

	static RunningTasks of(SingletonBeanRegistry beans) {
		RunningTasks tasks = new RunningTasks();
		for (String name : beans.getSingletonNames()) {
			Object bean = beans.getSingleton(name);
			// Also covers schedulers that are not beans or have no pool.
			if (bean instanceof ScheduledTaskHolder holder) {
				holder.getScheduledTasks().forEach((scheduled) -> tasks.addRun(scheduled.getTask()));
			}
			if (bean instanceof Lifecycle lifecycle && threadsOf(bean) instanceof ThreadPoolExecutor threads) {
				if (bean instanceof ThreadPoolTaskExecutor executor) {
					tasks.executors.put(name, executor);
				}
				else {
					tasks.addPool(name, lifecycle, threads);
				}
			}
		}
		// Executors come last, because a run that has just ended may have submitted a
		// task.
		tasks.executors.forEach((name, executor) -> tasks.addPool(name, executor, executor.getThreadPoolExecutor()));
		return tasks;
	}

	/**
	 * Adds the current tasks of the executors, which the ended tasks and listeners may
	 * have submitted. Only the first call does so, because a busy application always has
	 * further tasks.
	 * @return whether there are such tasks
	 */
	boolean addPassedTasks(boolean paused) {
		this.executors.forEach((name, executor) -> addPool(name, executor, executor.getThreadPoolExecutor()));
		this.executors.clear();
		return inThreadPools(paused) && this.passedOn.complete(true);
	}

	private static @Nullable Object threadsOf(Object bean) {
		try {
			if (bean instanceof ThreadPoolTaskExecutor executor) {
				return executor.getThreadPoolExecutor();
			}
			return (bean instanceof ThreadPoolTaskScheduler scheduler) ? scheduler.getScheduledExecutor() : null;
		}
		catch (IllegalStateException ex) {
			// The pool was never initialized.
			return null;
		}
	}

	// Spring replaces the outcome when a run ends, and when the next run begins.
	private void addRun(Task task) {
		Object outcome = task.getLastExecutionOutcome();
		if (((TaskExecutionOutcome) outcome).status() == TaskExecutionOutcome.Status.STARTED) {
			this.runs.add(new Run("the scheduled task " + task, () -> task.getLastExecutionOutcome() != outcome));
		}
	}

	private void addPool(String name, Lifecycle bean, ThreadPoolExecutor threads) {
		int queued = Pool.queued(bean, threads);
		if (bean instanceof ThreadPoolTaskExecutor && queued + threads.getActiveCount() == 0
				&& threads.getPoolSize() > 0) {
			// A task can be between the queue and its thread.
			LockSupport.parkNanos(RECHECK.toNanos());
		}
		if (queued + threads.getActiveCount() > 0) {
			// The count is read last, so a task that has just ended can only raise it.
			this.pools.add(new Pool("the thread pool '" + name + "'", bean, threads,
					(queued == 0) ? threads.getCompletedTaskCount() : Long.MAX_VALUE));
		}
	}

	boolean inScheduledMethods() {
		this.runs.removeIf((run) -> run.hasEnded().getAsBoolean());
		return !this.runs.isEmpty();
	}

	/**
	 * Returns whether a pool may still have one of the tasks.
	 * @param paused whether Spring has paused the pools and waited for them. A paused
	 * pool is ignored, because it counts the threads that wait for a restart as active
	 */
	boolean inThreadPools(boolean paused) {
		List<Pool> finished = this.pools.stream().filter((pool) -> pool.hasFinished(paused)).toList();
		if (!finished.isEmpty()) {
			// A single check can miss a task that moves from a queue to a thread.
			LockSupport.parkNanos(RECHECK.toNanos());
			this.pools.removeIf((pool) -> finished.contains(pool) && pool.hasFinished(paused));
		}
		return !this.pools.isEmpty();
	}

	List<String> names() {
		return Stream.concat(this.runs.stream().map(Run::name), this.pools.stream().map(Pool::name)).toList();
	}

	private record Run(String name, BooleanSupplier hasEnded) {
	}

	/**
	 * A pool only counts its tasks. The earlier ones are known to have ended when the
	 * pool is idle, or when its only thread has completed more than the given number.
	 */
	private record Pool(String name, Lifecycle bean, ThreadPoolExecutor threads, long completed) {

		// The queue of a scheduler contains future runs.
		static int queued(Lifecycle bean, ThreadPoolExecutor threads) {
			return (bean instanceof ThreadPoolTaskExecutor) ? threads.getQueue().size() : 0;
		}

		boolean hasFinished(boolean paused) {
			return queued(this.bean, this.threads) + this.threads.getActiveCount() == 0
					|| (this.threads.getCompletedTaskCount() > this.completed && this.threads.getLargestPoolSize() == 1)
					|| (paused && !this.bean.isRunning());
		}

	}

}
