package io.distributedlock.engine.gate;

/**
 * Limits the requests for permits that a {@link CallerGate} has in flight (rule E22). A
 * store executes the commands of one key sequentially, so a rush would otherwise make
 * them time out. The limit doubles with each round of quick replies, and halves with slow
 * ones. Every request ends within its timeout, which makes room for the next one. Guarded
 * by the mutex of the key.
 */
final class RequestWindow {

	/** One lost reply must not delay all other callers. */
	private static final int MIN_SIZE = 2;

	private static final int INITIAL_SIZE = 4;

	/** A reply is slow if it trails the quickest one by this fraction of its timeout. */
	private static final int SLOW_DIVISOR = 10;

	/** Whether further commands would only wait in the store's client. */
	private final boolean sequential;

	private int inFlight;

	private int size = INITIAL_SIZE;

	private boolean slow;

	private long quickest = Long.MAX_VALUE;

	RequestWindow(boolean sequential) {
		this.sequential = sequential;
	}

	/** While replies are quick, all permits can be requested concurrently. */
	boolean hasRoom(int permits) {
		int room = this.slow ? this.size : Math.max(this.size, permits);
		return this.inFlight < (this.sequential ? Math.min(room, INITIAL_SIZE) : room);
	}

	/**
	 * Returns whether a release would have to wait for earlier commands.
	 * @param releasing whether an earlier release has no reply yet
	 */
	boolean isCongested(boolean releasing) {
		return (this.slow && this.inFlight > 0) || (this.sequential && releasing);
	}

	boolean isSequential() {
		return this.sequential;
	}

	/** Returns the number of requests in flight, including the new one. */
	int begin() {
		return ++this.inFlight;
	}

	void end(int concurrent, boolean replied, long latency, long timeout) {
		this.inFlight--;
		// A delay that remains in the smallest window is the store's new latency.
		if (replied && (latency < this.quickest || concurrent <= MIN_SIZE)) {
			this.quickest = latency;
		}
		if (latency - (replied ? this.quickest : 0) > timeout / SLOW_DIVISOR) {
			this.size = Math.max(MIN_SIZE, concurrent / 2);
			this.slow = true;
		}
		else {
			this.size = Math.max(INITIAL_SIZE, 2 * concurrent);
			this.slow &= this.inFlight > 0;
		}
	}

}
