package io.distributedlock.boot.autoconfigure.logging;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.monitoring.LeaseId;
import io.distributedlock.boot.autoconfigure.monitoring.LogLimit;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.spi.Ticker;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs what somebody should look at, with key-value pairs for structured logs: lost
 * leases, long holds and failing renewals as warnings; every acquire and release at debug
 * level. Releases that the store did not confirm are logged by the engine itself.
 * <p>
 * An outage takes thousands of leases at once, so each kind of warning is limited: a few
 * are logged in full, the rest of the same half minute only counted.
 */
public final class LockLog implements LockListener {

	private static final Logger logger = LoggerFactory.getLogger(LockLog.class);

	private static final int BURST = 20;

	private static final Duration PERIOD = Duration.ofSeconds(30);

	private final Ticker ticker;

	private final LogLimit lost;

	private final LogLimit longHolds;

	private final LogLimit degraded;

	private final Map<String, RenewalLog> renewals = new ConcurrentHashMap<>();

	/**
	 * Makes the listener.
	 * @param ticker the clock that limits are measured with
	 */
	public LockLog(Ticker ticker) {
		this.ticker = ticker;
		this.lost = new LogLimit(BURST, PERIOD, ticker);
		this.longHolds = new LogLimit(BURST, PERIOD, ticker);
		this.degraded = new LogLimit(BURST, PERIOD, ticker);
	}

	@Override
	public void onAcquired(Lease lease, Duration waited) {
		if (lease.isDegraded()) {
			warnOfDegraded(lease);
		}
		if (logger.isDebugEnabled()) {
			String holder = lease.waitedFor();
			LoggingEventBuilder event = of(logger.atDebug(), lease).addKeyValue("lock.waited", waited);
			((holder != null) ? event.addKeyValue("lock.holder", holder) : event).log(
					"Lock '{}' acquired after {}ms, token {}, by {}{}", lease.key().toDisplayString(),
					waited.toMillis(), LeaseId.tokenOf(lease), lease.owner(),
					(holder != null) ? ", which waited for " + holder : "");
		}
	}

	private void warnOfDegraded(Lease lease) {
		long skipped = this.degraded.tryPass();
		if (skipped >= 0) {
			of(logger.atWarn(), lease).addKeyValue("lock.degraded", true)
				.log("Lock '{}' is held by {} within this instance ONLY, because the store '{}' is"
						+ " unavailable and {} is local. Other instances may hold the lock at the same time.{}",
						lease.key().toDisplayString(), lease.owner(), lease.store(),
						LockNames.property(lease.key().name(), "on-outage"), LogLimit.more(skipped));
		}
	}

	@Override
	public void onReleased(Lease lease, Duration held) {
		if (logger.isDebugEnabled()) {
			of(logger.atDebug(), lease).addKeyValue("lock.held", held)
				.log("Lock '{}' released after {}ms, token {}", lease.key().toDisplayString(), held.toMillis(),
						LeaseId.tokenOf(lease));
		}
	}

	@Override
	public void onRefused(LockKey key, String store, LockNotAcquiredException exception, Duration waited) {
		if (logger.isDebugEnabled()) {
			of(logger.atDebug(), key, store).addKeyValue("lock.waited", waited)
				.addKeyValue("lock.reason", exception.reason())
				.log("{}", exception.getMessage());
		}
	}

	@Override
	public void onFailed(LockKey key, String store, LockStoreException exception, Duration waited) {
		if (logger.isDebugEnabled()) {
			of(logger.atDebug(), key, store).addKeyValue("lock.waited", waited)
				.setCause(exception)
				.log("{}", exception.getMessage());
		}
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		long skipped = this.lost.tryPass();
		if (skipped >= 0) {
			of(logger.atWarn(), lease).addKeyValue("lock.reason", exception.reason())
				.addKeyValue("lock.held", held)
				.log("{} It was held for {}ms by {}.{}", exception.getMessage(), held.toMillis(), lease.owner(),
						LogLimit.more(skipped));
		}
	}

	@Override
	public void onLongHold(Lease lease, Duration held) {
		long skipped = this.longHolds.tryPass();
		if (skipped >= 0) {
			of(logger.atWarn(), lease).addKeyValue("lock.held", held)
				.log("Lock '{}' (token {}) has been held by {} for {}s, and is approaching or has exceeded its max-hold."
						+ " If the holder is stuck, a thread dump shows where. If this hold time is expected,"
						+ " increase {}, or the value of withMaxHold if the request specifies it.{}",
						lease.key().toDisplayString(), LeaseId.tokenOf(lease), lease.owner(), held.toSeconds(),
						LockNames.property(lease.key().name(), "max-hold"), LogLimit.more(skipped));
		}
	}

	@Override
	public void onRenewals(String store, int renewed, int refused, int failed) {
		RenewalLog log = this.renewals.get(store);
		if (log == null) {
			log = this.renewals.computeIfAbsent(store, (name) -> new RenewalLog(name, PERIOD, this.ticker));
		}
		log.onRenewals(renewed, failed);
	}

	private static LoggingEventBuilder of(LoggingEventBuilder event, Lease lease) {
		return of(event, lease.key(), lease.store()).addKeyValue("lock.token", LeaseId.tokenOf(lease));
	}

	private static LoggingEventBuilder of(LoggingEventBuilder event, LockKey key, String store) {
		return event.addKeyValue("lock.name", Printable.of(key.name()))
			.addKeyValue("lock.key", key.id())
			.addKeyValue("lock.store", store);
	}

}
