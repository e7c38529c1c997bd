package io.distributedlock.benchmarks.worker;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.benchmarks.client.FleetInstance;
import io.distributedlock.benchmarks.plan.FleetKeys;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * One thread of a fleet during one turn. Waits and timeouts are counted from the start of
 * the measurement until the last call has returned. Overlaps and errors are always
 * counted.
 */
final class FleetCaller {

	private final Tally tally = new Tally();

	private final FleetInstance instance;

	private final SharedMemory memory;

	private final FleetTurn turn;

	private final Zipf popularity;

	FleetCaller(FleetInstance instance, SharedMemory memory, FleetTurn turn) {
		this.instance = instance;
		this.memory = memory;
		this.turn = turn;
		this.popularity = new Zipf(turn.scenario().keys().count(), turn.scenario().keys().skew());
	}

	/**
	 * Calls the lock until the turn ends. A thread without pauses calls at least once.
	 */
	Tally loop() throws InterruptedException {
		if (this.turn.scenario().pauseMillis() == 0) {
			call();
		}
		while (pause()) {
			call();
		}
		return this.tally;
	}

	/**
	 * Serves the random arrivals of an instance, together with its other threads.
	 * @param lastArrival the latest arrival that one of these threads has taken
	 */
	Tally serve(AtomicLong lastArrival) throws InterruptedException {
		while (true) {
			double seconds = ThreadLocalRandom.current().nextExponential() / this.turn.scenario().rate();
			long arrival = lastArrival.addAndGet((long) (seconds * 1e9));
			if (arrival - this.turn.end() >= 0 || System.nanoTime() - this.turn.end() >= 0) {
				return this.tally;
			}
			Caller.sleepUntil(arrival);
			call();
		}
	}

	/**
	 * Pauses for an exponentially distributed time, unless the turn would end first.
	 */
	private boolean pause() {
		double millis = this.turn.scenario().pauseMillis() * ThreadLocalRandom.current().nextExponential();
		long next = System.nanoTime() + (long) (millis * 1e6);
		if (next - this.turn.end() >= 0) {
			return false;
		}
		Caller.sleepUntil(next);
		return true;
	}

	private void call() throws InterruptedException {
		List<Integer> keys = drawKeys();
		// Each turn has its own keys, so that it finds no queue entries of an earlier
		// one.
		List<String> names = keys.stream().map((key) -> Caller.name(this.turn.start() + key)).toList();
		long began = System.nanoTime();
		try {
			if (!this.instance.tryRunAll(names, this.turn.kind(), waitTime(), () -> hold(keys, began))) {
				this.tally.add(Count.TIMEOUTS, recordWait(began, System.nanoTime()) ? 1 : 0);
			}
		}
		catch (RuntimeException ex) {
			if (this.tally.get(Count.ERRORS) == 0) {
				ex.printStackTrace();
			}
			this.tally.add(Count.ERRORS, 1);
		}
	}

	/**
	 * Returns different keys in ascending order. The multiplier is prime, and makes that
	 * order independent of popularity.
	 */
	private List<Integer> drawKeys() {
		FleetKeys keys = this.turn.scenario().keys();
		return ThreadLocalRandom.current()
			.doubles()
			.mapToObj((uniform) -> (this.popularity.pick(uniform) + 1) * 617 % keys.count())
			.distinct()
			.limit(keys.perCall())
			.sorted()
			.toList();
	}

	private Duration waitTime() {
		if (this.turn.scenario().keys() == FleetKeys.CARTS) {
			return FleetKeys.CART_WAIT_TIME;
		}
		return this.turn.scenario().hasRate() ? FleetInstance.RUSH_WAIT_TIME : FleetInstance.WAIT_TIME;
	}

	private void hold(List<Integer> keys, long began) {
		long now = System.nanoTime();
		int permits = this.turn.kind().permits();
		keys.forEach((key) -> this.tally.add(Count.VIOLATIONS, (this.memory.addHolders(key, 1) > permits) ? 1 : 0));
		this.tally.add(Count.CYCLES, 1);
		if (recordWait(began, now) && now - this.turn.end() < 0) {
			this.tally.add(Count.CYCLES_WITHIN_TURN, 1);
		}
		Caller.sleepUntil(now + permits * TimeUnit.MILLISECONDS.toNanos(this.turn.scenario().holdMillis()));
		keys.forEach((key) -> this.memory.addHolders(key, -1));
	}

	private boolean recordWait(long began, long now) {
		boolean measured = now - this.turn.start() >= 0;
		if (measured) {
			this.tally.recordWait(now - began);
		}
		return measured;
	}

}
