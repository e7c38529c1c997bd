package io.distributedlock.boot.autoconfigure.health;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.spi.Ticker;

import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/**
 * Tells whether this instance can rely on the locks that it holds. It is down while the
 * latest acquire, renewal or release in a store got no usable answer, and
 * {@link #DEGRADED degraded} if leases were lost within the window because they expired,
 * the store forgot them or their thread ended without giving them back. Leases that ended
 * by force or by their max-hold are shown, but change nothing.
 * <p>
 * It never waits for a store. Details name locks, never keys.
 */
public final class LockHealthIndicator extends AbstractHealthIndicator implements LockListener {

	/**
	 * Leases were lost a short while ago, which somebody should look at. It takes no
	 * instance out of service: by default Boot answers it with HTTP 200 and leaves it out
	 * of the status of the whole application.
	 */
	public static final Status DEGRADED = new Status("DEGRADED", LockHealth.DEGRADED_DESCRIPTION);

	private final LockHealth health;

	/**
	 * Makes the indicator.
	 * @param window how long lost leases and failing renewals count
	 * @param ticker the clock that the window is measured with
	 */
	public LockHealthIndicator(Duration window, Ticker ticker) {
		super("Lock health check failed");
		this.health = new LockHealth(window, ticker);
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.health.onStart(inspector);
	}

	@Override
	public void onRenewals(String store, int renewed, int refused, int failed) {
		this.health.onRenewals(store, renewed, refused, failed);
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		this.health.onLost(lease, exception, held);
	}

	@Override
	protected void doHealthCheck(Health.Builder builder) {
		LockHealth.Report report = this.health.report();
		builder.status(switch (report.state()) {
			case UP -> Status.UP;
			case DEGRADED -> DEGRADED;
			case DOWN -> Status.DOWN;
		}).withDetails(report.details());
	}

}
