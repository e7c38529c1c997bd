package io.distributedlock.hook;

import java.util.List;

import io.distributedlock.LockCallback;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLockCallback;

/**
 * Implements {@link LockTemplate#execute} and {@link LockTemplate#executeAll} in place of
 * the engine, so that a framework can extend the lock to the end of a transaction. An
 * implementation acquires the locks, calls the callback, keeps the keys and releases the
 * locks.
 */
public interface Executions {

	/**
	 * Runs a callback under one lock.
	 * @param <T> the type of the result
	 * @param <E> the type of exception that the callback throws
	 * @param locks the engine
	 * @param request the lock
	 * @param keep whether the request or the configuration specifies to keep the key
	 * @param work the callback
	 * @return the result of the callback
	 * @throws E if the callback throws it
	 */
	<T, E extends Exception> T execute(LockTemplate locks, LockRequest request, boolean keep, LockCallback<T, E> work)
			throws E;

	/**
	 * Runs a callback under several locks.
	 * @param <T> the type of the result
	 * @param <E> the type of exception that the callback throws
	 * @param locks the engine
	 * @param requests the locks, at least one
	 * @param kept the requests whose key is to be kept
	 * @param work the callback
	 * @return the result of the callback
	 * @throws E if the callback throws it
	 */
	<T, E extends Exception> T executeAll(LockTemplate locks, List<LockRequest> requests, List<LockRequest> kept,
			MultiLockCallback<T, E> work) throws E;

}
