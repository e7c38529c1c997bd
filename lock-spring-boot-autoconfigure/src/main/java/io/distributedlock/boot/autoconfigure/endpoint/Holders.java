package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HolderDescriptor;
import io.distributedlock.policy.TtlDivisors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds, for one answer of the endpoint, who holds the keys that callers wait for. The
 * endpoint is needed most when a store is slow, so stores get a second in all, and one
 * that is out is not asked.
 */
final class Holders {

	private static final Logger logger = LoggerFactory.getLogger(Holders.class);

	private final long deadline = System.nanoTime() + Duration.ofSeconds(1).toNanos();

	private final Set<String> silent = new HashSet<>();

	private final LockInspector inspector;

	private final String instance;

	private final List<HeldLock> held;

	private final Map<String, LockSettings> settings;

	Holders(LockInspector inspector, String instance, List<HeldLock> held, Map<String, LockSettings> settings) {
		this.inspector = inspector;
		this.instance = instance;
		this.held = held;
		this.settings = settings;
		inspector.storeActivity()
			.stream()
			.filter((store) -> store.outage() != null)
			.forEach((store) -> this.silent.add(store.store()));
	}

	/** Returns null if they are not known. */
	@Nullable List<HolderDescriptor> of(WaitedLock lock) {
		List<HolderDescriptor> holders = new ArrayList<>();
		for (HeldLock here : this.held) {
			if (here.key().equals(lock.key()) && here.store().equals(lock.store())) {
				holders.add(new HolderDescriptor(StoredLock.State.HELD, this.instance, here.owner(),
						LockDescriptors.token(here.fencingToken()),
						Instant.now().minus(here.held()).truncatedTo(ChronoUnit.MILLIS),
						LockDescriptors.millis(here.remaining()), null, null));
			}
		}
		boolean heldHere = !holders.isEmpty();
		if (!this.silent.contains(lock.store()) && System.nanoTime() - this.deadline < 0) {
			try {
				this.inspector.find(lock.key(), lock.store())
					.stream()
					.flatMap(this::inStore)
					.filter((holder) -> !heldHere || !this.instance.equals(holder.instance()))
					.forEach(holders::add);
				return holders;
			}
			catch (LockStoreException | IllegalArgumentException ex) {
				logger.debug("Failed to query store '{}' for the holder of a lock", lock.store(), ex);
			}
		}
		return heldHere ? holders : null;
	}

	private Stream<HolderDescriptor> inStore(StoredLock lock) {
		return switch (lock.state()) {
			case FREE -> Stream.empty();
			case SHARED -> lock.shares()
				.stream()
				.map((share) -> holder(lock, share.state(), share.instance(), share.token(), share.remaining()));
			case HELD, RESERVED, COOLING ->
				Stream.of(holder(lock, lock.state(), lock.instance(), lock.firstToken(), lock.remaining()));
		};
	}

	private HolderDescriptor holder(StoredLock lock, StoredLock.State state, @Nullable String holder, long token,
			Duration remaining) {
		Instant since = (state == StoredLock.State.HELD) ? this.inspector.grantedAt(lock.store(), token).orElse(null)
				: null;
		LockSettings ours = this.settings.getOrDefault(lock.key().name(), LockSettings.NONE);
		Duration ttl = ours.ttl();
		Duration renewedAgo = null;
		Boolean overdue = null;
		// No record says when it was renewed, but each renewal sets the full ttl.
		if (since != null && ttl != null && Boolean.TRUE.equals(ours.renew()) && remaining.compareTo(ttl) <= 0) {
			renewedAgo = LockDescriptors.millis(ttl.minus(remaining));
			overdue = renewedAgo.compareTo(ttl.dividedBy(TtlDivisors.OVERDUE)) > 0;
		}
		// Readers carry the token of the last writer.
		boolean dated = since != null && lock.state() != StoredLock.State.SHARED;
		return new HolderDescriptor(state, holder, null, LockDescriptors.token(token),
				dated ? since.truncatedTo(ChronoUnit.MILLIS) : null, LockDescriptors.millis(remaining), renewedAgo,
				overdue);
	}

}
