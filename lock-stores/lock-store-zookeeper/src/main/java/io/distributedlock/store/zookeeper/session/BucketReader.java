package io.distributedlock.store.zookeeper.session;

import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiConsumer;

import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Reads a bucket with one request. The request lists the records only if the previous
 * response showed that they are few, so its cost does not grow with the number of kept
 * keys.
 */
public final class BucketReader {

	private final ZooKeeper zk;

	private final Layout layout;

	/** 1 for each bucket that had few records when it was last read. */
	private final AtomicIntegerArray small = new AtomicIntegerArray(Layout.BUCKETS);

	BucketReader(ZooKeeper zk, Layout layout) {
		this.zk = zk;
		this.layout = layout;
	}

	/**
	 * Reads a bucket.
	 * @param receiver receives the result code, and the bucket unless the read failed
	 */
	public void read(int bucket, BiConsumer<Integer, @Nullable Fence> receiver) {
		String path = this.layout.waitBucket(bucket);
		if (this.small.get(bucket) == 1) {
			this.zk.getChildren(path, false, (AsyncCallback.Children2Callback) (rc, asked, context, children,
					stat) -> receiver.accept(rc, (stat != null) ? fence(bucket, stat, Fence.limited(children)) : null),
					null);
		}
		else {
			this.zk.exists(path, false,
					(rc, asked, context,
							stat) -> receiver.accept(rc, (stat != null)
									? fence(bucket, stat, (stat.getNumChildren() == 0) ? Set.of() : null) : null),
					null);
		}
	}

	private Fence fence(int bucket, Stat stat, @Nullable Set<String> keys) {
		this.small.set(bucket, (stat.getNumChildren() <= Fence.MAX_NAMES) ? 1 : 0);
		return new Fence(stat.getVersion(), keys, stat.getNumChildren());
	}

}
