package io.distributedlock.interleavings;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;

/**
 * Counts the waits and holds that an engine has reported as begun but not as ended.
 */
final class Balance implements LockListener {

	int waits;

	int holds;

	@Override
	public void onWaiting(LockKey key, String store) {
		this.waits++;
	}

	@Override
	public void onWaitingEnded(LockKey key, String store) {
		this.waits--;
	}

	@Override
	public void onAcquired(Lease lease, Duration waited) {
		this.holds++;
	}

	@Override
	public void onReleased(Lease lease, Duration held) {
		this.holds--;
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		this.holds--;
	}

}
