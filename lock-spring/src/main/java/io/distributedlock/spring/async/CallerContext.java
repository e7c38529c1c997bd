package io.distributedlock.spring.async;

import java.util.List;
import java.util.function.Consumer;

import org.springframework.core.task.TaskDecorator;

/**
 * What the thread of a caller has in its variables, such as the logging context, the user
 * and the trace, for one task that another thread does on its behalf.
 * <p>
 * The application's {@link TaskDecorator}s take it along. They look at the thread that
 * calls them, so this has to be made there. What the task is may be told later, when the
 * lock is granted for instance.
 */
final class CallerContext {

	private final Runnable decorated;

	private Runnable task = () -> {
	};

	private boolean begun;

	/**
	 * Takes along what the calling thread has.
	 * @param decorators the first is outermost
	 */
	CallerContext(List<TaskDecorator> decorators) {
		Runnable within = () -> {
			this.begun = true;
			this.task.run();
		};
		for (int i = decorators.size() - 1; i >= 0; i--) {
			within = decorators.get(i).decorate(within);
		}
		this.decorated = within;
	}

	/**
	 * Puts a task into this context. Called once at most, since decorators expect that
	 * what they return runs once.
	 * @param task what to do
	 * @param otherwise is told why the context could not be set, so that the task has not
	 * begun: a lock may be held for it
	 * @return the task as another thread has to run it
	 */
	Runnable around(Runnable task, Consumer<Throwable> otherwise) {
		this.task = task;
		return () -> {
			try {
				this.decorated.run();
			}
			catch (Throwable ex) {
				if (this.begun) {
					throw ex;
				}
				otherwise.accept(ex);
			}
		};
	}

}
