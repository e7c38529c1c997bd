package io.distributedlock.engine.gate;

import java.lang.StackWalker.StackFrame;
import java.util.Iterator;
import java.util.concurrent.ForkJoinTask;
import java.util.regex.Pattern;

import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a task on a thread of a {@code ForkJoinPool}. While such a thread waits, it
 * runs other tasks, which only the stack distinguishes from nested calls.
 *
 * @param thread the thread of the pool
 * @param owner the owner that the thread acts for
 * @param depth the number of waits that the task runs inside
 */
public record PoolTask(Thread thread, LockOwner owner, int depth) {

	/** The pool's other methods run only the awaited task and its subtasks. */
	private static final Pattern RUNS_ANY_TASK = Pattern.compile("helpAsyncBlocker|helpJoin|.*[hH]elpQuiesce.*");

	/** Returns the calling task, or null on a thread of another kind. */
	public static @Nullable PoolTask current() {
		return !ForkJoinTask.inForkJoinPool() ? null : new PoolTask(Thread.currentThread(), LockContext.owner(),
				StackWalker.getInstance().walk((frames) -> countWaits(frames.iterator())));
	}

	private static int countWaits(Iterator<StackFrame> frames) {
		int waits = 0;
		while (frames.hasNext()) {
			// The class is compared first, because resolving a method's name is slow.
			StackFrame frame = frames.next();
			if (frame.getClassName().equals(ForkJoinTask.class.getName()) && frame.getMethodName().equals("doExec")
					&& RUNS_ANY_TASK.matcher(frames.next().getMethodName()).matches()) {
				waits++;
			}
		}
		return waits;
	}

	/** Returns whether this task has a lease's owner because it shares its thread. */
	boolean runsInsideWaitOf(LeaseHandle lease) {
		PoolTask holder = lease.task;
		return holder != null && holder.thread == this.thread && holder.depth < this.depth && holder.owner == this.owner
				&& lease.owner() == this.owner;
	}

}
