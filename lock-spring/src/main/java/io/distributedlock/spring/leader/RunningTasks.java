package io.distributedlock.spring.leader;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Stream;

import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.config.TaskExecutionOutcome;
import org.springframework.util.ClassUtils;

/**
 * Determines whether Spring's schedulers and executors are running a task.
 *
 * @param beans the singletons of an application context
 */
record RunningTasks(List<Object> beans) {

	/** Spring Framework 6.2 and later. */
	private static final boolean HAS_OUTCOMES = ClassUtils.hasMethod(Task.class, "getLastExecutionOutcome");

	static RunningTasks of(SingletonBeanRegistry beans) {
		return new RunningTasks(
				Stream.of(beans.getSingletonNames()).map(beans::getSingleton).filter(Objects::nonNull).toList());
	}

	/** Also covers schedulers without a pool, such as the one for virtual threads. */
	boolean inScheduledMethods() {
		return HAS_OUTCOMES && this.beans.stream()
			.filter(ScheduledTaskHolder.class::isInstance)
			.flatMap((bean) -> ((ScheduledTaskHolder) bean).getScheduledTasks().stream())
			.anyMatch(
					(task) -> task.getTask().getLastExecutionOutcome().status() == TaskExecutionOutcome.Status.STARTED);
	}

	/**
	 * Returns whether a pool has a running or queued task.
	 * @param paused whether Spring has paused the pools and waited for them. A paused
	 * pool is ignored, because it counts the threads that wait for a restart as active
	 */
	boolean inThreadPools(boolean paused) {
		return this.beans.stream().anyMatch((bean) -> isBusy(bean, paused));
	}

	private static boolean isBusy(Object bean, boolean paused) {
		try {
			if (bean instanceof ThreadPoolTaskExecutor executor) {
				return executor.getActiveCount() + executor.getQueueSize() > 0 && (!paused || executor.isRunning());
			}
			return bean instanceof ThreadPoolTaskScheduler scheduler
					&& scheduler.getScheduledExecutor() instanceof ThreadPoolExecutor pool && pool.getActiveCount() > 0
					&& (!paused || scheduler.isRunning());
		}
		catch (IllegalStateException ex) {
			// The scheduler was never initialized.
			return false;
		}
	}

}
