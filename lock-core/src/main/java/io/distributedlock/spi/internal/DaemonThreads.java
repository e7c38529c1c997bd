package io.distributedlock.spi.internal;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Creates the threads of the engine and the stores. None of them keeps a JVM alive.
 */
public final class DaemonThreads {

	private DaemonThreads() {
	}

	/** Creates a thread that inherits the current thread's inheritable values. */
	public static Thread create(Runnable task, String name) {
		Thread thread = new Thread(task, name);
		thread.setDaemon(true);
		return thread;
	}

	/** Creates a thread that inherits no values, so that any caller can start it. */
	public static Thread withoutValues(Runnable task, String name) {
		Thread thread = Thread.ofPlatform().name(name).daemon().inheritInheritableThreadLocals(false).unstarted(task);
		// The JDK does not pass on the class loader to such a thread either.
		thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
		return thread;
	}

	public static ThreadFactory numbered(String name) {
		AtomicInteger count = new AtomicInteger();
		return (task) -> withoutValues(task, name + "-" + count.incrementAndGet());
	}

	/**
	 * Returns a factory whose threads inherit the values that the current thread has now,
	 * such as the routing key of a store, instead of those of a later caller.
	 */
	public static ThreadFactory withCurrentValues(Supplier<String> names) {
		return new CapturedValues(names);
	}

	/**
	 * A thread copies the values when it is constructed. An unstarted parent therefore
	 * preserves them, and runs only to construct one thread and the next parent. A parent
	 * that fails to construct the next one stays for the next request. The mutex admits
	 * one request at a time.
	 */
	private static final class CapturedValues implements ThreadFactory {

		private final ReentrantLock mutex = new ReentrantLock();

		private final Supplier<String> names;

		private final AtomicReference<@Nullable Runnable> request = new AtomicReference<>();

		private volatile Thread parent = newParent();

		CapturedValues(Supplier<String> names) {
			this.names = names;
		}

		private Thread newParent() {
			return create(this::serve, "lock-thread-factory");
		}

		private void serve() {
			while (this.parent == Thread.currentThread()) {
				Runnable next = this.request.getAndSet(null);
				if (next != null) {
					next.run();
				}
				else {
					LockSupport.park(this);
				}
			}
		}

		@Override
		public Thread newThread(Runnable task) {
			// Neither the failure of this future nor the wait below needs memory.
			FutureTask<Thread> thread = new FutureTask<>(() -> {
				this.parent = newParent();
				return create(task, this.names.get());
			});
			Thread caller = Thread.currentThread();
			this.mutex.lock();
			try {
				Thread current = this.parent;
				this.request.set(() -> {
					thread.run();
					LockSupport.unpark(caller);
				});
				if (current.getState() == Thread.State.NEW) {
					current.start();
				}
				LockSupport.unpark(current);
				boolean interrupted = false;
				while (!thread.isDone()) {
					LockSupport.park(this);
					interrupted |= Thread.interrupted();
				}
				if (interrupted) {
					caller.interrupt();
				}
				return thread.get();
			}
			catch (ExecutionException | InterruptedException ex) {
				// A future that is done does not react to an interrupt.
				throw new IllegalStateException("A thread for distributed locks could not be created", ex);
			}
			finally {
				this.mutex.unlock();
			}
		}

	}

}
