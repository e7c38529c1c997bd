package io.distributedlock.boot.autoconfigure.resources;

/**
 * A resource that the library must not accumulate.
 */
enum Resource {

	FILE_DESCRIPTORS(2, 0),

	THREADS(2, 0),

	/** The connections that are not free in the application's pool. */
	BORROWED_CONNECTIONS(0, 0),

	SERVER_CONNECTIONS(2, 0),

	TIMERS(2, 0),

	/** The first failure of each kind loads classes, which are never unloaded. */
	HEAP_BYTES(64 * 1024, 2 * 1024 * 1024),

	/** Shows a retained context that is within the tolerance for the heap. */
	CLOSED_STORES_ON_HEAP(2, 0);

	private final long toleranceWhileRunning;

	private final long toleranceAfterClose;

	Resource(long toleranceWhileRunning, long toleranceAfterClose) {
		this.toleranceWhileRunning = toleranceWhileRunning;
		this.toleranceAfterClose = toleranceAfterClose;
	}

	/**
	 * Returns how much the resource may grow in one round of repetitions.
	 */
	long toleranceWhileRunning() {
		return this.toleranceWhileRunning;
	}

	long toleranceAfterClose() {
		return this.toleranceAfterClose;
	}

}
