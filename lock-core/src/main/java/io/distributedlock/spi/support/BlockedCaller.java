package io.distributedlock.spi.support;

import io.distributedlock.spi.LockStore;
import org.jspecify.annotations.Nullable;

/**
 * Marks a thread that passes an acquisition or a release to a store and will then do
 * nothing but wait for the reply. A store with a blocking client can run that command on
 * this thread, which saves two thread switches.
 * <p>
 * This is the only exception to the rule that store methods do not block. The store must
 * return within the timeout of the command, and must not treat an interrupt as a failure
 * of the command. The engine marks only platform threads, because an interrupt closes the
 * socket that a virtual thread reads from.
 */
public final class BlockedCaller {

	private static final ThreadLocal<@Nullable LockStore> MARKED = new ThreadLocal<>();

	private BlockedCaller() {
	}

	/**
	 * Marks the current thread until {@link #claim} is called. The engine calls this
	 * method before a store method, and {@code claim} after it.
	 * @param store the store that is called next
	 */
	public static void mark(LockStore store) {
		MARKED.set(store);
	}

	/**
	 * Removes the mark from the current thread. Only the store that the engine called can
	 * use the mark, because a store that delegates to several others must not be blocked
	 * by one of them.
	 * @param store the store that calls this method
	 * @return whether one command of that store may block the current thread
	 */
	public static boolean claim(LockStore store) {
		if (MARKED.get() != store) {
			return false;
		}
		// Keeps the entry, which remove() would make the next call allocate again.
		MARKED.set(null);
		return true;
	}

}
