package io.distributedlock.spring.job;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Stops in the first phase, so that a job ends its retries before Spring waits for the
 * scheduler.
 */
public final class JobLifecycle implements SmartLifecycle {

	private volatile boolean running = true;

	public static boolean isStopped(@Nullable BeanFactory beans) {
		try {
			return beans != null
					&& beans.getBeanProvider(JobLifecycle.class).stream().anyMatch((jobs) -> !jobs.running);
		}
		catch (BeansException ex) {
			// The beans are being destroyed.
			return true;
		}
	}

	@Override
	public void start() {
		this.running = true;
	}

	@Override
	public void stop() {
		this.running = false;
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

}
