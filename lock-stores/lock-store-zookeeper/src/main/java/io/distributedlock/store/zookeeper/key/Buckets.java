package io.distributedlock.store.zookeeper.key;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.apache.jute.BinaryInputArchive;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionContext;

/**
 * What this JVM knows of the buckets, and how a key's record changes together with its
 * bucket.
 */
public final class Buckets {

	/**
	 * What a record may have, of what ZooKeeper takes in one request: it does not refuse
	 * a larger one, but ends the connection, and all that is under way with it. What is
	 * left is for what the next writer adds to each entry.
	 */
	static final int MOST_BYTES = BinaryInputArchive.maxBuffer / 8 * 7;

	private final SessionContext context;

	private final AtomicReferenceArray<@Nullable Fence> fences = new AtomicReferenceArray<>(Layout.BUCKETS);

	Buckets(SessionContext context) {
		this.context = context;
	}

	public @Nullable Fence fence(String keyId) {
		return this.fences.get(Layout.bucket(keyId));
	}

	/** Remembers what was read. */
	public void seen(String keyId, KeyView view) {
		this.fences.accumulateAndGet(Layout.bucket(keyId), view.fence(), (known, read) -> {
			if (known == null || read == null) {
				return read;
			}
			return (read.version() - known.version() >= 0) ? read : known;
		});
	}

	/** Buckets may have been deleted, and count from the start again. */
	void forget() {
		for (int bucket = 0; bucket < Layout.BUCKETS; bucket++) {
			this.fences.set(bucket, null);
		}
	}

	/** Returns the operation that fails if the bucket has changed since it was read. */
	public Op fence(String keyId, KeyView view) {
		return Op.check(this.context.layout().waitBucket(Layout.bucket(keyId)), version(view));
	}

	private static int version(KeyView view) {
		Fence fence = view.fence();
		if (fence == null) {
			throw new IllegalStateException("The bucket does not exist yet");
		}
		return fence.version();
	}

	/**
	 * Returns the operations that bring a key's record from what was read to what it is
	 * to be. The node is there only as long as there is something to know. When it is
	 * made, the bucket's version rises.
	 * @throws io.distributedlock.spi.StoreException if more wait for the key, or share
	 * it, than fit into a node
	 */
	List<Op> write(String keyId, KeyView view, WaitRecord record) {
		String path = this.context.layout().wait(keyId);
		byte[] data = record.isEmpty() ? Session.NOTHING : record.bytes();
		if (data.length > MOST_BYTES && record.isLargerThan(view.waitingOrEmpty())) {
			throw this.context.failures().tooMany();
		}
		if (view.waiting() == null) {
			return record.isEmpty() ? List.of()
					: List.of(Op.setData(this.context.layout().waitBucket(Layout.bucket(keyId)), Session.NOTHING, -1),
							Op.create(path, data, this.context.acl(), CreateMode.PERSISTENT));
		}
		return List.of(record.isEmpty() ? Op.delete(path, view.version()) : Op.setData(path, data, view.version()));
	}

	/** Remembers what {@link #write} has changed. */
	void written(String keyId, KeyView view, WaitRecord record) {
		int version = version(view);
		boolean made = view.waiting() == null && !record.isEmpty();
		boolean removed = view.waiting() != null && record.isEmpty();
		if (!made && !removed) {
			return;
		}
		this.fences.updateAndGet(Layout.bucket(keyId), (known) -> {
			if (known == null || known.version() != version) {
				return known;
			}
			Set<String> listed = known.keys();
			if (listed == null) {
				return new Fence(made ? version + 1 : version, null, known.records());
			}
			Set<String> names = new HashSet<>(listed);
			if (made) {
				names.add(Layout.node(keyId));
			}
			else {
				names.remove(Layout.node(keyId));
			}
			return new Fence(made ? version + 1 : version, Fence.limited(names), names.size());
		});
	}

	/** Makes the nodes of a key's bucket. */
	public CompletableFuture<Boolean> makeBucket(String keyId, Session session) {
		int bucket = Layout.bucket(keyId);
		return make(this.context.layout().heldBucket(bucket), session)
			.thenCompose((done) -> make(this.context.layout().waitBucket(bucket), session));
	}

	private CompletableFuture<Boolean> make(String path, Session session) {
		CompletableFuture<Boolean> result = new CompletableFuture<>();
		session.zk()
			.create(path, Session.NOTHING, this.context.acl(), CreateMode.PERSISTENT, (rc, asked, ctx, created) -> {
				Code code = Code.get(rc);
				if (code == Code.OK || code == Code.NODEEXISTS) {
					result.complete(true);
				}
				else {
					result.completeExceptionally(this.context.failures().of((code != null) ? code : Code.SYSTEMERROR));
				}
			}, null);
		return result;
	}

}
