package io.distributedlock.store.zookeeper.node;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;

import io.distributedlock.spi.AcquireReply;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * What ZooKeeper knew of a key at one moment.
 *
 * @param fence the state of the key's bucket, or null if the bucket is not there yet
 * @param waiting who waits, or null if nobody does and nothing else is to be known
 * @param version version under which that was read
 * @param held who holds it, or null
 * @param modified when the record was last written, by the leader's clock; 0 if there is
 * none
 */
public record KeyView(@Nullable Fence fence, @Nullable WaitRecord waiting, int version, @Nullable HeldRecord held,
		long modified) {

	/** Returns the view of a key that has no record and no holder. */
	public static KeyView unused(@Nullable Fence fence) {
		return new KeyView(fence, null, -1, null, 0);
	}

	public KeyView with(WaitRecord record) {
		return new KeyView(this.fence, record, this.version, this.held, this.modified);
	}

	public WaitRecord waitingOrEmpty() {
		return (this.waiting != null) ? this.waiting : WaitRecord.EMPTY;
	}

	/**
	 * Refuses.
	 * @param record what keeps the key, apart from a holder
	 * @param queued whether whoever is refused waits now
	 */
	public AcquireReply.Refused refused(WaitRecord record, boolean queued) {
		ShareRecord last = record.lastShare();
		if (this.held != null) {
			return refused(this.held.instance(), this.held.ttl(), queued, false);
		}
		if (last != null) {
			return refused(last.instance(), last.time(), queued, false);
		}
		return refused((record.whom() != null) ? record.whom().instance() : null, record.time(), queued,
				record.state() == WaitRecord.State.COOLING);
	}

	public static AcquireReply.Refused refused(@Nullable String holder, Duration freeIn, boolean queued, boolean kept) {
		return new AcquireReply.Refused(holder, freeIn.isZero() ? Duration.ofMillis(1) : freeIn, queued, kept);
	}

	/**
	 * The version of a bucket, and which of its keys have something to know in it; more
	 * than these cannot have as long as the version is the same.
	 *
	 * @param version the version
	 * @param keys names of nodes, or null if they were not listed or are too many
	 * @param records how many records the bucket had when it was read
	 */
	public record Fence(int version, @Nullable Set<String> keys, int records) {

		/** How many names of a bucket are remembered at most. */
		public static final int MAX_NAMES = 32;

		/** Returns the names to remember, or null if they are too many. */
		public static @Nullable Set<String> limited(Collection<String> names) {
			return (names.size() <= MAX_NAMES) ? Set.copyOf(names) : null;
		}

		/** Tells whether a key may have a record. */
		public boolean names(String keyId) {
			return this.keys == null || lists(keyId);
		}

		/** Tells whether a key was seen to have a record. */
		public boolean lists(String keyId) {
			return this.keys != null && this.keys.contains(Layout.node(keyId));
		}

	}

	/**
	 * Puts the answers together. They come one after the other.
	 */
	public static final class Reader {

		private final String keyId;

		private Code failure = Code.OK;

		private @Nullable Fence fence;

		private @Nullable WaitRecord waiting;

		private int version = -1;

		private long modified;

		private @Nullable HeldRecord held;

		private @Nullable RuntimeException broken;

		public Reader(String keyId) {
			this.keyId = keyId;
		}

		public void failed(int rc) {
			if (rc != Code.OK.intValue() && rc != Code.NONODE.intValue() && this.failure == Code.OK) {
				Code code = Code.get(rc);
				this.failure = (code != null) ? code : Code.SYSTEMERROR;
			}
		}

		public void bucket(int rc, @Nullable Fence read) {
			failed(rc);
			this.fence = read;
		}

		public void waiting(int rc, byte @Nullable [] data, @Nullable Stat stat) {
			failed(rc);
			if (data != null && stat != null) {
				try {
					this.waiting = WaitRecord.parse(data, stat);
					this.version = stat.getVersion();
					this.modified = stat.getMtime();
				}
				catch (RuntimeException ex) {
					this.broken = ex;
				}
			}
		}

		public void held(int rc, byte @Nullable [] data, @Nullable Stat stat) {
			failed(rc);
			if (data != null && stat != null) {
				this.held = HeldRecord.parse(data, stat);
			}
		}

		public Code failure() {
			return this.failure;
		}

		public KeyView view() {
			if (this.broken != null) {
				throw this.broken;
			}
			return new KeyView(this.fence, this.waiting, this.version, this.held, this.modified);
		}

		@Override
		public String toString() {
			return "Reader of " + this.keyId;
		}

	}

}
