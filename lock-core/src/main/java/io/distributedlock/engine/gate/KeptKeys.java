package io.distributedlock.engine.gate;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The gates that only remember that their key is kept (rule E10). They reject duplicates
 * without a store command, but the store enforces the period, so the oldest are evicted
 * above a fixed number. Called outside the mutexes of the gates.
 */
final class KeptKeys {

	static final int CAPACITY = 10_000;

	private final ReentrantLock mutex = new ReentrantLock();

	private final Set<Gate> gates = new LinkedHashSet<>();

	void add(Gate gate) {
		Gate evicted = null;
		this.mutex.lock();
		try {
			this.gates.add(gate);
			if (this.gates.size() > CAPACITY) {
				Iterator<Gate> oldest = this.gates.iterator();
				evicted = oldest.next();
				oldest.remove();
			}
		}
		finally {
			this.mutex.unlock();
		}
		if (evicted != null) {
			evicted.transition(evicted::coolingEnded);
		}
	}

	void remove(Gate gate) {
		this.mutex.lock();
		try {
			this.gates.remove(gate);
		}
		finally {
			this.mutex.unlock();
		}
	}

}
