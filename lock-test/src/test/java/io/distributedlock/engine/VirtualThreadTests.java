package io.distributedlock.engine;

/**
 * Runs {@link WakeUpTests} with callers on virtual threads.
 */
class VirtualThreadTests extends WakeUpTests {

	@Override
	Thread start(Runnable task) {
		return Thread.startVirtualThread(task);
	}

}
