package io.distributedlock.spring.job;

import java.util.List;

/**
 * Provides the parsed annotations of beans.
 */
public interface LockSource {

	/**
	 * Returns the valid annotations of all methods of a class.
	 */
	List<MethodLock> locksOf(Class<?> type);

	/**
	 * Returns whether locking is enabled.
	 */
	boolean isEnabled();

}
