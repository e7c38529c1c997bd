package io.distributedlock.benchmarks.worker;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.benchmarks.client.LockClient;
import io.distributedlock.benchmarks.worker.SharedMemory.Signal;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * Measures the time from the end of the holder's critical section to the start of the
 * waiter's, in another JVM. Each handover is identified by a unique value.
 *
 * @param client the lock
 * @param memory the memory that the two JVMs share
 * @param turn the turn, whose end also identifies the end of the handovers
 * @param tally receives the times in the waiter's JVM
 */
record WakeUp(LockClient client, SharedMemory memory, Turn turn, Tally tally) {

	private static final long KEY = Zipf.KEYS + 2;

	private static final long POLL_NANOS = 100_000;

	void hold() throws Exception {
		long hold = this.turn.load().holdMicros() * 1000L;
		long handover = this.turn.start();
		do {
			long current = ++handover;
			this.client.run(Caller.name(KEY), () -> {
				this.memory.enter(KEY);
				this.memory.set(Signal.HELD, current);
				await(Signal.REQUESTED, current);
				// The random time avoids a fixed phase against a library's timers.
				Caller.sleepUntil(System.nanoTime() + ThreadLocalRandom.current().nextLong(hold / 2, hold));
				this.memory.leave(KEY);
				this.memory.set(Signal.RELEASED_AT, System.nanoTime());
			});
			// Polling during the wake-up would keep a processor awake.
			Caller.sleepUntil(System.nanoTime() + hold / 4);
			await(Signal.DONE, current);
		}
		while (System.nanoTime() - this.turn.end() < 0);
		this.memory.set(Signal.HELD, this.turn.end());
	}

	void waitForHolder() throws Exception {
		for (long handover = this.turn.start() + 1; await(Signal.HELD, handover); handover++) {
			this.memory.set(Signal.REQUESTED, handover);
			this.client.run(Caller.name(KEY), () -> {
				long now = System.nanoTime();
				if (this.memory.enter(KEY)) {
					this.tally.recordCycle(now - this.memory.get(Signal.RELEASED_AT), true);
				}
				else {
					this.tally.add(Count.VIOLATIONS, 1);
				}
				this.memory.leave(KEY);
			});
			this.memory.set(Signal.DONE, handover);
		}
	}

	/**
	 * Waits for a signal of the other JVM.
	 * @return {@code false} if the holder has ended the turn instead
	 */
	private boolean await(Signal signal, long handover) {
		while (this.memory.get(signal) != handover) {
			if (this.memory.get(Signal.HELD) == this.turn.end()) {
				return false;
			}
			LockSupport.parkNanos(POLL_NANOS);
		}
		return true;
	}

}
