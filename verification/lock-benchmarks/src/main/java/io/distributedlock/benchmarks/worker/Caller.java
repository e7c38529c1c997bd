package io.distributedlock.benchmarks.worker;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.client.LockClient;
import io.distributedlock.benchmarks.plan.Load.Kind;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * One thread during one turn. It calls the lock in a loop, and is itself the critical
 * section, so that a cycle allocates only its key.
 */
final class Caller implements Runnable {

	/** More keys than threads, so that no two calls share a reply. */
	static final List<String> HELD_KEYS = IntStream.range(0, 64).mapToObj((i) -> "held-" + i).toList();

	private static final int ACCOUNTS = 10;

	private static final long NONE = 0;

	private final LockClient client;

	private final SharedMemory memory;

	private final AtomicLong lastNewKey;

	private final Turn turn;

	private final Tally tally;

	private long key;

	private long secondKey = NONE;

	Caller(LockClient client, SharedMemory memory, AtomicLong lastNewKey, Turn turn, Tally tally) {
		this.client = client;
		this.memory = memory;
		this.lastNewKey = lastNewKey;
		this.turn = turn;
		this.tally = tally;
	}

	static String name(long key) {
		return "order-" + key;
	}

	static void sleepUntil(long time) {
		for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
			LockSupport.parkNanos(left);
		}
	}

	void loop() throws Exception {
		long end = this.turn.end();
		long now = System.nanoTime();
		do {
			long began = now;
			cycle();
			now = System.nanoTime();
			this.tally.recordCycle(now - began, now - end <= 0);
		}
		while (now - end < 0);
	}

	/**
	 * Serves calls that arrive at random times, independently of the replies. A call's
	 * time begins at its planned arrival, so it includes any wait for a free thread.
	 * @param nextArrival the schedule that all threads of the turn share
	 */
	void loopAtRate(AtomicLong nextArrival) throws Exception {
		double meanGap = 1e9 / this.turn.load().rate();
		while (true) {
			long arrival = nextArrival.getAndAdd((long) (meanGap * ThreadLocalRandom.current().nextExponential()));
			if (arrival - this.turn.end() >= 0) {
				return;
			}
			sleepUntil(arrival);
			cycle();
			long now = System.nanoTime();
			this.tally.recordCycle(now - arrival, now - this.turn.end() <= 0);
		}
	}

	private void cycle() throws Exception {
		Kind kind = this.turn.load().kind();
		ThreadLocalRandom random = ThreadLocalRandom.current();
		this.key = switch (kind) {
			case NEW_KEYS, MIN_HOLD, REJECTED -> this.lastNewKey.incrementAndGet();
			case PAIRED_KEYS -> this.lastNewKey.incrementAndGet() / 2;
			case ZIPF -> 1 + Zipf.THOUSAND.pick(random.nextDouble());
			case TRANSFER -> 1 + random.nextInt(ACCOUNTS);
			// The fair lock has its own key, because it can have another format.
			case FAIR -> Zipf.KEYS + 1;
			case HOT_KEY, WAKE_UP -> 1;
		};
		if (kind == Kind.FAIR) {
			this.client.runFair(name(this.key), this);
		}
		else if (kind == Kind.MIN_HOLD || kind == Kind.REJECTED) {
			String name = (kind == Kind.MIN_HOLD) ? name(this.key) : HELD_KEYS.get((int) (this.key % HELD_KEYS.size()));
			if (this.client.runJob(name, this) != (kind == Kind.MIN_HOLD)) {
				throw new IllegalStateException("The lock " + name + " had an unexpected state");
			}
		}
		else if (kind == Kind.TRANSFER) {
			this.secondKey = 1 + (this.key + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
			this.client.runWithBoth(name(Math.min(this.key, this.secondKey)), name(Math.max(this.key, this.secondKey)),
					this);
		}
		else if (!this.client.run(name(this.key), this) && kind != Kind.PAIRED_KEYS) {
			throw new IllegalStateException("The lock " + name(this.key) + " was not acquired");
		}
	}

	@Override
	public void run() {
		boolean alone = this.memory.enter(this.key);
		if (this.secondKey != NONE) {
			alone &= this.memory.enter(this.secondKey);
		}
		if (!alone) {
			this.tally.add(Count.VIOLATIONS, 1);
		}
		if (this.turn.load().holdMicros() > 0) {
			sleepUntil(System.nanoTime() + this.turn.load().holdMicros() * 1000L);
		}
		if (this.secondKey != NONE) {
			this.memory.leave(this.secondKey);
		}
		this.memory.leave(this.key);
	}

}
