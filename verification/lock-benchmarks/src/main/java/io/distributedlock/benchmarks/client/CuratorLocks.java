package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.benchmarks.plan.FleetLock;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.jspecify.annotations.Nullable;

/**
 * Curator's {@link InterProcessMutex}, with the retry policy of its introduction.
 */
final class CuratorLocks implements LockClient {

	private final CuratorFramework curator;

	private final String root;

	CuratorLocks(Endpoint endpoint) throws Exception {
		this.curator = connect(endpoint);
		this.root = "/" + endpoint.prefix();
		this.curator.create().forPath(this.root);
	}

	/**
	 * Returns an instance of a fleet, which uses {@link InterProcessSemaphoreV2} for
	 * several permits.
	 */
	static FleetInstance forFleet(Endpoint endpoint) {
		CuratorFramework curator = connect(endpoint);
		return (key, kind, waitTime, section) -> {
			try (AutoCloseable held = acquire(curator, "/" + endpoint.prefix() + "/" + key, kind, waitTime)) {
				if (held != null) {
					section.run();
				}
				return held != null;
			}
			catch (InterruptedException | RuntimeException ex) {
				throw ex;
			}
			catch (Exception ex) {
				throw new IllegalStateException("Curator failed on the key " + key, ex);
			}
		};
	}

	private static @Nullable AutoCloseable acquire(CuratorFramework curator, String path, FleetLock kind,
			Duration waitTime) throws Exception {
		if (kind.permits() > 1) {
			return new InterProcessSemaphoreV2(curator, path, kind.permits()).acquire(waitTime.toNanos(),
					TimeUnit.NANOSECONDS);
		}
		InterProcessMutex mutex = new InterProcessMutex(curator, path);
		return mutex.acquire(waitTime.toNanos(), TimeUnit.NANOSECONDS) ? mutex::release : null;
	}

	private static CuratorFramework connect(Endpoint endpoint) {
		CuratorFramework curator = CuratorFrameworkFactory.newClient(endpoint.address(),
				new ExponentialBackoffRetry(1000, 3));
		curator.start();
		return curator;
	}

	@Override
	public boolean run(String key, Runnable section) throws Exception {
		InterProcessMutex mutex = new InterProcessMutex(this.curator, this.root + "/" + key);
		mutex.acquire();
		section.run();
		mutex.release();
		return true;
	}

	/**
	 * Deletes the empty container node that each key leaves behind.
	 */
	@Override
	public void cleanUp() throws Exception {
		List<CuratorOp> deletions = new ArrayList<>();
		for (String key : this.curator.getChildren().forPath(this.root)) {
			deletions.add(this.curator.transactionOp().delete().forPath(this.root + "/" + key));
		}
		if (!deletions.isEmpty()) {
			this.curator.transaction().forOperations(deletions);
		}
	}

}
