package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredShare;
import io.distributedlock.LockMode;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.spring.event.LockBreachEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.function.SingletonSupplier;

/**
 * Finds out why one lock was lost, and who has it while its work goes on. Used by one
 * thread.
 * <p>
 * The store keeps no history, so the overlap is a lower bound: for each other grant, from
 * its start to the last moment at which both it and the work were seen.
 */
final class Investigation {

	private static final Logger logger = LoggerFactory.getLogger(Investigation.class);

	private final long noticed = System.nanoTime();

	private final Instant noticedAt = Instant.now();

	private final Map<Long, OtherGrant> others = new TreeMap<>();

	private final LockInspector inspector;

	private final ServerHistory history;

	private final Lease lease;

	private final LossReason reason;

	private final Duration held;

	private Supplier<Diagnosis> diagnosis;

	/** The store's clock at the notice. Ours stands in if the store does not tell it. */
	private Instant noticedByStore = this.noticedAt;

	private boolean answered;

	private boolean running = true;

	Investigation(LockInspector inspector, ServerHistory history, Lease lease, LossReason reason, Duration held,
			Supplier<Diagnosis> initial) {
		this.inspector = inspector;
		this.history = history;
		this.lease = lease;
		this.reason = reason;
		this.held = held;
		// Computed on the thread of the investigation, not on that of the listener.
		this.diagnosis = SingletonSupplier.of(initial);
	}

	/** Returns the time since the loss was noticed. */
	Duration age() {
		return Duration.ofNanos(System.nanoTime() - this.noticed);
	}

	boolean isAnswered() {
		return this.answered;
	}

	/** Asks the store once more, and tells all that is known by now. */
	LockBreachEvent advance() {
		Duration asked = age();
		Optional<StoredLock> stored = isStoreOut() ? Optional.empty() : ask();
		this.running = isInUse(this.lease);
		// Of work that has ended it is only known that it ran at the notice.
		Duration until = this.running ? asked : Duration.ZERO;
		stored.ifPresent((lock) -> noteRival(lock, until));
		return new LockBreachEvent(this.lease.key(), this.lease.store(), this.lease.fencingToken(),
				this.lease.owner().toString(), this.noticedAt, this.diagnosis.get().cause(),
				this.diagnosis.get().explanation(),
				this.others.values().stream().map(OtherGrant::instance).distinct().toList(), overlap(), this.running);
	}

	Lease lease() {
		return this.lease;
	}

	/** Returns whether the critical section of a lost lease is still running. */
	static boolean isInUse(Lease lease) {
		return lease.owner().leases(lease.key()).contains(lease) && !lease.owner().isGone();
	}

	private boolean isStoreOut() {
		return this.inspector.storeActivity()
			.stream()
			.anyMatch((store) -> store.store().equals(this.lease.store()) && store.outage() != null);
	}

	private Optional<StoredLock> ask() {
		Optional<StoredLock> stored = Optional.empty();
		try {
			stored = this.inspector.find(this.lease.key(), this.lease.store());
			if (!this.answered) {
				this.answered = true;
				this.inspector.servers(this.lease.store(), this.lease.key()).forEach(this::diagnose);
			}
		}
		catch (LockStoreException ex) {
			logger.debug("Failed to query the store for lock '{}'", this.lease.key().toDisplayString(), ex);
		}
		catch (IllegalArgumentException cannotTell) {
			this.answered = true;
		}
		return stored;
	}

	private void diagnose(StoreServer server) {
		this.noticedByStore = server.time().minus(age());
		if (this.reason == LossReason.NOT_OWNER) {
			// It had not expired, so it was granted or renewed less than a ttl ago.
			Duration sinceKnown = settings().map(LockSettings::ttl)
				.filter((ttl) -> ttl.compareTo(this.held) < 0)
				.orElse(this.held)
				.plus(age());
			this.history.before(this.lease.store(), sinceKnown)
				.filter((reading) -> reading.age().compareTo(age()) > 0)
				.ifPresent(
						(reading) -> this.diagnosis = SingletonSupplier.of(Diagnosis.of(server, reading, sinceKnown)));
		}
	}

	private Optional<LockSettings> settings() {
		return Optional.ofNullable(this.inspector.settingsInForce().get(this.lease.key().name()));
	}

	/** Notes who has the lock that the lease should have kept out. */
	private void noteRival(StoredLock stored, Duration until) {
		long ours = this.lease.fencingToken();
		if (stored.state() == StoredLock.State.HELD && stored.instance() != null && stored.firstToken() > ours) {
			Duration from = this.inspector.grantedAt(this.lease.store(), stored.firstToken())
				.map((granted) -> Duration.between(this.noticedByStore, granted))
				.orElseGet(this::age);
			saw(stored.firstToken(), stored.instance(), from, until);
		}
		int permits = settings().map(LockSettings::permits).orElse(1);
		List<StoredShare> shares = stored.shares()
			.stream()
			.filter((share) -> share.state() == StoredLock.State.HELD && (permits == 1 || share.token() != ours))
			.toList();
		if (this.lease.mode() == LockMode.WRITE && shares.size() >= permits) {
			// The last is the one too many. A reader's token does not tell when it came.
			StoredShare last = Collections.max(shares, Comparator.comparingLong(StoredShare::token));
			saw(last.token(), String.valueOf(last.instance()), age(), until);
		}
	}

	private void saw(long token, String instance, Duration since, Duration until) {
		OtherGrant known = this.others.get(token);
		Duration from = (known != null) ? known.from : since;
		if (this.running || (known == null && from.isNegative())) {
			this.others.put(token, new OtherGrant(instance, from, until));
		}
	}

	private Duration overlap() {
		Duration sum = Duration.ZERO;
		Duration counted = this.held.negated();
		for (OtherGrant other : this.others.values()) {
			Duration from = Collections.max(List.of(other.from, counted));
			if (other.until.compareTo(from) > 0) {
				sum = sum.plus(other.until.minus(from));
				counted = other.until;
			}
		}
		return sum.truncatedTo(ChronoUnit.MILLIS);
	}

	// Times count from the notice.
	private record OtherGrant(String instance, Duration from, Duration until) {
	}

}
