package io.distributedlock.spring.async;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.springframework.core.task.TaskDecorator;

/**
 * The threads on which annotated methods that return a future begin, and their futures
 * complete. They are never those of the engine, which are few and must not wait for
 * methods; nor those of the application's own executors: there, callers that wait for a
 * lock could keep the method that holds it from getting a thread.
 * <p>
 * There are as many threads as methods that run at one moment, at most
 * {@link #MAX_THREADS}. Idle ones end, so nothing has to be shut down.
 */
public final class MethodThreads implements Executor {

	/**
	 * The bean with which an application declares what follows a call to these threads.
	 */
	public static final String DECORATOR_BEAN = "lockTaskDecorator";

	/** With virtual threads there is no bound. */
	static final int MAX_THREADS = 64;

	private static final String PREFIX = "lock-method-";

	private final Executor executor;

	private final List<TaskDecorator> decorators;

	/**
	 * Makes the threads.
	 * @param virtual whether they are virtual
	 * @param decorators take the context of a caller along, the first outermost
	 */
	public MethodThreads(boolean virtual, List<TaskDecorator> decorators) {
		this.executor = executor(PREFIX, virtual);
		this.decorators = Stream.concat(SecurityPropagation.decorator().stream(), decorators.stream()).toList();
	}

	/**
	 * Creates threads that do not inherit the values of {@link InheritableThreadLocal}
	 * variables, which could belong to another caller.
	 * @param prefix the beginning of the threads' names
	 * @param virtual whether they are virtual
	 * @return the executor
	 */
	public static Executor executor(String prefix, boolean virtual) {
		Thread.Builder builder = virtual ? Thread.ofVirtual() : Thread.ofPlatform().daemon();
		ThreadFactory threads = builder.name(prefix, 1).inheritInheritableThreadLocals(false).factory();
		ThreadFactory withLoader = (task) -> {
			Thread thread = threads.newThread(task);
			// The JDK does not pass on the class loader to such a thread either.
			thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
			return thread;
		};
		return virtual ? (task) -> withLoader.newThread(task).start() : pool(withLoader);
	}

	private static Executor pool(ThreadFactory factory) {
		ThreadPoolExecutor pool = new ThreadPoolExecutor(MAX_THREADS, MAX_THREADS, 10, TimeUnit.SECONDS,
				new LinkedBlockingQueue<>(), factory);
		pool.allowCoreThreadTimeOut(true);
		return pool;
	}

	/**
	 * Takes along what the calling thread has, for a task that is given to
	 * {@link #execute} later, perhaps by a thread that has nothing of it.
	 */
	CallerContext callerContext() {
		return new CallerContext(this.decorators);
	}

	@Override
	public void execute(Runnable task) {
		this.executor.execute(task);
	}

}
