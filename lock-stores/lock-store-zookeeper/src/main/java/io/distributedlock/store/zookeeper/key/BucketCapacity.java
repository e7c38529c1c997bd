package io.distributedlock.store.zookeeper.key;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionContext;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/**
 * Rejects an unused key if its bucket could not be listed with one more record (rule
 * Z25). This is checked on acquisition: a release that failed instead would lose the
 * window of work that is already done.
 * <p>
 * ZooKeeper reports the number of records, but not the size of their names. Keys are
 * spread evenly, so the mean size in one bucket is used for all of them.
 */
public final class BucketCapacity {

	private static final int LARGEST_ENTRY = Integer.BYTES + 512;

	private static final long SAMPLE_LIFETIME = TimeUnit.SECONDS.toNanos(10);

	private final SessionContext context;

	private final AtomicReference<@Nullable Sample> latest = new AtomicReference<>();

	BucketCapacity(SessionContext context) {
		this.context = context;
	}

	/** Returns the view, or fails with a {@code StoreException} if the bucket is full. */
	public CompletableFuture<KeyView> requireRoom(Session session, String keyId, KeyView view) {
		Fence fence = view.fence();
		if (fence == null || view.waiting() != null || view.held() != null
				|| (fence.records() + 1L) * LARGEST_ENTRY <= Buckets.MOST_BYTES) {
			return CompletableFuture.completedFuture(view);
		}
		return meanEntry(session, Layout.bucket(keyId)).thenApply((mean) -> {
			if (fence.records() * mean + LARGEST_ENTRY > Buckets.MOST_BYTES) {
				throw this.context.failures().tooManyRecords(keyId, fence.records());
			}
			return view;
		});
	}

	private CompletableFuture<Double> meanEntry(Session session, int bucket) {
		long now = System.nanoTime();
		Sample known = this.latest.get();
		if (known != null && now - known.takenAt() < SAMPLE_LIFETIME && !known.mean().isCompletedExceptionally()) {
			return known.mean();
		}
		Sample sample = new Sample(now, new CompletableFuture<>());
		if (!this.latest.compareAndSet(known, sample)) {
			return meanEntry(session, bucket);
		}
		session.zk().getChildren(this.context.layout().waitBucket(bucket), false, (rc, path, ctx, names) -> {
			Code code = Code.get(rc);
			if (code == Code.OK) {
				sample.mean().complete(meanEntry(names));
			}
			else {
				sample.mean()
					.completeExceptionally(this.context.failures().of((code != null) ? code : Code.SYSTEMERROR));
			}
		}, null);
		return sample.mean();
	}

	private static double meanEntry(List<String> names) {
		return Integer.BYTES + names.stream().mapToInt(String::length).average().orElse(0);
	}

	private record Sample(long takenAt, CompletableFuture<Double> mean) {
	}

}
