package io.distributedlock.benchmarks.client;

import java.util.ArrayList;
import java.util.List;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * Curator's {@link InterProcessMutex}, with the retry policy of its introduction.
 */
final class CuratorLocks implements LockClient {

	private final CuratorFramework curator;

	private final String root;

	CuratorLocks(Endpoint endpoint) throws Exception {
		this.curator = CuratorFrameworkFactory.newClient(endpoint.address(), new ExponentialBackoffRetry(1000, 3));
		this.root = "/" + endpoint.prefix();
		this.curator.start();
		this.curator.create().forPath(this.root);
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
