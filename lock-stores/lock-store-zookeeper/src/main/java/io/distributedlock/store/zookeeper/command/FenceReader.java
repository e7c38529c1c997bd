package io.distributedlock.store.zookeeper.command;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.session.Session;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Reads the buckets of a batch of keys of which nothing is known yet: each bucket once,
 * however many of its keys are asked for, while one key alone is read with all there is
 * about it. Without this, the first batch of a JVM would be thousands of requests.
 */
public final class FenceReader {

	private final StoreContext context;

	private final Map<Integer, CompletableFuture<Fence>> underWay = new ConcurrentHashMap<>();

	public FenceReader(StoreContext context) {
		this.context = context;
	}

	CompletableFuture<Fence> read(String keyId, Session session) {
		int bucket = Layout.bucket(keyId);
		CompletableFuture<Fence> mine = new CompletableFuture<>();
		CompletableFuture<Fence> other = this.underWay.putIfAbsent(bucket, mine);
		if (other != null) {
			return other;
		}
		mine.whenComplete((fence, failure) -> this.underWay.remove(bucket, mine));
		read(keyId, session, mine, true);
		return mine;
	}

	private void read(String keyId, Session session, CompletableFuture<Fence> result, boolean first) {
		session.buckets().read(Layout.bucket(keyId), (rc, fence) -> {
			Code code = Code.get(rc);
			if (fence != null && first && fence.keys() == null && fence.records() <= Fence.MAX_NAMES) {
				// The bucket is now known to be small, so the next read lists it.
				read(keyId, session, result, false);
			}
			else if (fence != null) {
				this.context.buckets().seen(keyId, KeyView.unused(fence));
				result.complete(fence);
			}
			else if (code == Code.NONODE) {
				this.context.buckets().makeBucket(keyId, session).whenComplete((made, failure) -> {
					if (failure != null) {
						result.completeExceptionally(failure);
					}
					else {
						read(keyId, session, result, first);
					}
				});
			}
			else {
				result.completeExceptionally(this.context.failures().of((code != null) ? code : Code.SYSTEMERROR));
			}
		});
	}

}
