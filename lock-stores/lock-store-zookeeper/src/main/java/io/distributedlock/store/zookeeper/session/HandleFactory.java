package io.distributedlock.store.zookeeper.session;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

import org.apache.curator.utils.ZookeeperFactory;
import org.apache.jute.BinaryInputArchive;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.ZKConfig;
import org.jspecify.annotations.Nullable;

/**
 * Makes the handles for Curator, and hears their events before Curator does.
 */
final class HandleFactory implements ZookeeperFactory {

	/**
	 * The client closes its connection if a response exceeds its limit. The size of a
	 * bucket is only estimated, and older versions do not limit it at all.
	 */
	private static final int RESPONSE_FACTOR = 8;

	private final BiConsumer<ZooKeeper, WatchedEvent> receiver;

	HandleFactory(BiConsumer<ZooKeeper, WatchedEvent> receiver) {
		this.receiver = receiver;
	}

	@Override
	public ZooKeeper newZooKeeper(String connectString, int sessionTimeout, Watcher watcher, boolean canBeReadOnly)
			throws Exception {
		Events events = new Events(watcher);
		ZKClientConfig config = new ZKClientConfig();
		long responseLimit = Math.min(Integer.MAX_VALUE, (long) RESPONSE_FACTOR * BinaryInputArchive.maxBuffer);
		config.setProperty(ZKConfig.JUTE_MAXBUFFER, Long.toString(responseLimit));
		ZooKeeper handle = new ZooKeeper(connectString, sessionTimeout, events, canBeReadOnly, config);
		events.from(handle);
		return handle;
	}

	private final class Events implements Watcher {

		private final Watcher next;

		private final List<WatchedEvent> early = new ArrayList<>();

		private @Nullable ZooKeeper zk;

		Events(Watcher next) {
			this.next = next;
		}

		/** Events may come before the handle's constructor has returned. */
		synchronized void from(ZooKeeper zk) {
			this.zk = zk;
			this.early.forEach((event) -> HandleFactory.this.receiver.accept(zk, event));
			this.early.clear();
		}

		@Override
		public void process(WatchedEvent event) {
			synchronized (this) {
				if (this.zk == null) {
					this.early.add(event);
				}
				else {
					HandleFactory.this.receiver.accept(this.zk, event);
				}
			}
			this.next.process(event);
		}

	}

}
