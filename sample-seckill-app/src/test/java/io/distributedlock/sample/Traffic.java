package io.distributedlock.sample;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Callers that come for a lock again and again, whatever they are told.
 */
final class Traffic implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(Traffic.class);

	private final List<ScheduledExecutorService> callers = new ArrayList<>();

	void add(LockTemplate locks, LockRequest request) {
		ScheduledExecutorService caller = Executors.newSingleThreadScheduledExecutor();
		this.callers.add(caller);
		caller.scheduleWithFixedDelay(() -> {
			try {
				locks.tryAcquire(request).ifPresent(Lease::release);
			}
			catch (LockStoreException ex) {
				logger.debug("A caller has met an outage", ex);
			}
		}, 0, 500, TimeUnit.MILLISECONDS);
	}

	@Override
	public void close() {
		this.callers.forEach(ScheduledExecutorService::shutdownNow);
	}

}
