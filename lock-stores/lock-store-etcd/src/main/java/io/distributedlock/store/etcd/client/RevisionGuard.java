package io.distributedlock.store.etcd.client;

import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * Remembers the highest revision that etcd has shown to this JVM. Fencing tokens are made
 * of revisions, so they rise only while revisions do. A snapshot that is restored brings
 * an old revision back, unless the person who restores it prevents that.
 */
public final class RevisionGuard {

	private final AtomicLong highest = new AtomicLong();

	/**
	 * Returns what a request that is sent from now on must find at least.
	 */
	long highest() {
		return this.highest.get();
	}

	/**
	 * Looks at the revision of an answer.
	 * @param revision the revision in the answer
	 * @param atLeast {@link #highest()} when the request was sent
	 * @param servers names the servers
	 * @throws StoreException if the revision is too low
	 */
	void check(long revision, long atLeast, String servers) {
		if (revision < atLeast) {
			throw StoreFailures.outcomeUnknown("The revision of etcd has decreased from " + atLeast + " to " + revision
					+ ". Locks cannot be acquired, because fencing tokens would no longer increase."
					+ " Either a snapshot was restored or this is a different cluster."
					+ " Restore the snapshot again with `etcdutl snapshot restore --bump-revision 1000000000"
					+ " --mark-compacted`. Alternatively, if no protected resource stores fencing tokens,"
					+ " restart this application. [etcd " + servers + "]", null);
		}
		if (revision > this.highest.get()) {
			this.highest.accumulateAndGet(revision, Math::max);
		}
	}

}
