package io.distributedlock.application.deployment;

/**
 * What happens while an instance is working.
 */
enum Event {

	START_OF_ANOTHER_INSTANCE, CLOSE, STOP_AND_START, PAUSE_AND_RESTART, FAILED_STARTUP, OUTAGE, OUTAGE_DURING_CLOSE;

	boolean restartsContext() {
		return this == STOP_AND_START || this == PAUSE_AND_RESTART;
	}

}
