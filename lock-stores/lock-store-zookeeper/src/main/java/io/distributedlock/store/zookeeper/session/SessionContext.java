package io.distributedlock.store.zookeeper.session;

import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.store.zookeeper.node.Layout;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

/**
 * What the sessions of one store share with all that is done in them.
 */
public final class SessionContext {

	private final StoreSettings settings;

	private final Failures failures;

	private final List<ACL> acl;

	private final ScheduledThreadPoolExecutor timer;

	public SessionContext(StoreSettings settings) {
		this.settings = settings;
		this.failures = new Failures(settings.connectString());
		Id whose = (settings.scheme() != null) ? new Id("auth", "") : new Id("world", "anyone");
		this.acl = List.of(new ACL(ZooDefs.Perms.ALL, whose));
		this.timer = ThreadRecovery.scheduler(DaemonThreads.numbered("lock-zookeeper-timer"));
		this.timer.setRemoveOnCancelPolicy(true);
		this.timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
		this.timer.setRejectedExecutionHandler((task, executor) -> {
			// The store is closed; what was to be done later is not done any more.
		});
	}

	public StoreSettings settings() {
		return this.settings;
	}

	public Layout layout() {
		return this.settings.layout();
	}

	public Failures failures() {
		return this.failures;
	}

	/** Returns who may use the nodes that are made. */
	public List<ACL> acl() {
		return this.acl;
	}

	public ScheduledThreadPoolExecutor timer() {
		return this.timer;
	}

}
