package io.distributedlock.boot.autoconfigure.engine;

/**
 * A rule that only the state of the calling thread can decide. The auto-configured engine
 * applies the beans of this type before each acquisition.
 */
public interface AcquisitionGuard {

	/**
	 * Returns the rule for an engine that is being created.
	 * @return what runs on the caller's thread, and throws to reject the acquisition
	 */
	Runnable install();

}
