package io.distributedlock.concurrent;

import java.lang.StackWalker.StackFrame;
import java.util.Iterator;
import java.util.concurrent.ForkJoinTask;
import java.util.regex.Pattern;

/**
 * Counts the waits in which a thread of a {@code ForkJoinPool} runs another task. Only
 * the stack distinguishes such a task from a nested call.
 */
public final class ForkJoinWaits {

	/** The pool's other methods run only the awaited task and its subtasks. */
	private static final Pattern RUNS_ANY_TASK = Pattern.compile("helpAsyncBlocker|helpJoin|.*[hH]elpQuiesce.*");

	private static final ThreadLocal<Integer> AT_BINDING = ThreadLocal.withInitial(() -> Integer.MAX_VALUE);

	private ForkJoinWaits() {
	}

	public static int count() {
		return StackWalker.getInstance().walk((frames) -> countWaits(frames.iterator()));
	}

	/**
	 * Returns the count when this thread bound its owner, or the maximum if it has not.
	 */
	public static int atBinding() {
		return AT_BINDING.get();
	}

	/** Records that this thread binds an owner, until the result is run. */
	public static Runnable bind() {
		if (!ForkJoinTask.inForkJoinPool()) {
			return () -> {
			};
		}
		int previous = atBinding();
		AT_BINDING.set(count());
		return () -> AT_BINDING.set(previous);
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

}
