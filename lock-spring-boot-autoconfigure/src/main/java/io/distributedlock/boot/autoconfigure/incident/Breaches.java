package io.distributedlock.boot.autoconfigure.incident;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockSettings;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory.Reading;
import io.distributedlock.boot.autoconfigure.monitoring.Background;
import io.distributedlock.boot.autoconfigure.monitoring.LogLimit;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.hook.Internals;
import io.distributedlock.spi.Ticker;
import io.distributedlock.spring.event.LockBreachEvent;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports locks that were lost under running work: in the log, as an event, and to the
 * endpoint. The endpoint shows a report immediately. The log entry and the event follow
 * when the store responds, because its response can reveal the cause.
 * <p>
 * A restart takes thousands of leases at once and for one reason, so only a few are
 * looked into. All questions to stores are asked by one thread of its own.
 * <p>
 * At most 20 losses in 30 seconds receive a report. Local locks and leases whose thread
 * has ended receive none. The metric {@code lock.lost} and {@code LockLostEvent} include
 * all losses.
 */
public final class Breaches implements LockListener, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(Breaches.class);

	private static final int KEPT = 20;

	private static final Duration PAUSE = Duration.ofMillis(500);

	private static final Duration LONGEST = Duration.ofMinutes(5);

	private final Background background = new Background("breaches");

	private final LogLimit limit = new LogLimit(KEPT, Duration.ofSeconds(30), Ticker.SYSTEM);

	private final ConcurrentSkipListMap<Long, Report> reports = new ConcurrentSkipListMap<>();

	private final AtomicLong numbers = new AtomicLong();

	private final AtomicReference<@Nullable Losses> losses = new AtomicReference<>();

	/** By store, when a renewal last failed. */
	private final Map<String, Long> failedRenewals = new ConcurrentHashMap<>();

	private final Remedies remedies;

	private final ServerHistory history;

	private final Consumer<LockBreachEvent> publisher;

	private volatile @Nullable LockInspector inspector;

	Breaches(ServerHistory history, Remedies remedies, Consumer<LockBreachEvent> publisher) {
		this.remedies = remedies;
		this.history = history;
		this.publisher = publisher;
	}

	/** Returns the last reports, newest first. */
	public List<LockBreachEvent> recent() {
		return this.reports.descendingMap().values().stream().map(Report::current).toList();
	}

	/**
	 * Returns all losses, including those without a report, or null if there are none.
	 */
	public @Nullable Losses losses() {
		return this.losses.get();
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.inspector = inspector;
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		Instant now = Instant.now();
		this.losses.updateAndGet((known) -> (known != null) ? new Losses(known.count() + 1, known.first(), now)
				: new Losses(1, now, now));
		LockInspector engine = this.inspector;
		if (engine != null && exception.reason() != LossReason.OWNER_GONE && !lease.isDegraded()
				&& this.limit.tryPass() >= 0) {
			Duration sinceFailure = sinceFailure(engine, lease.store());
			Investigation investigation = new Investigation(engine, this.history, lease, exception.reason(), held,
					() -> diagnose(engine, lease, exception.reason(), held, sinceFailure));
			this.background.after(Duration.ZERO, () -> open(investigation));
		}
	}

	@Override
	public void onRenewals(String store, int renewed, int refused, int failed) {
		if (failed > 0) {
			this.failedRenewals.put(store, System.nanoTime());
		}
	}

	/** Returns zero during an outage, and null if no renewal has ever failed. */
	private @Nullable Duration sinceFailure(LockInspector engine, String store) {
		if (engine.storeActivity().stream().anyMatch((each) -> each.store().equals(store) && each.outage() != null)) {
			return Duration.ZERO;
		}
		Long failedAt = this.failedRenewals.get(store);
		return (failedAt != null) ? Duration.ofNanos(System.nanoTime() - failedAt) : null;
	}

	private Diagnosis diagnose(LockInspector engine, Lease lease, LossReason reason, Duration held,
			@Nullable Duration sinceFailure) {
		String name = lease.key().name();
		LockSettings settings = engine.settingsInForce().getOrDefault(name, LockSettings.DEFAULTS);
		boolean outage = sinceFailure != null && sinceFailure.compareTo(settings.ttl()) < 0;
		boolean cluster = this.history.before(lease.store(), Duration.ZERO).filter(Reading::isOfCluster).isPresent();
		return Diagnosis.of(reason, this.remedies.of(name, settings), held, outage, cluster);
	}

	private void open(Investigation investigation) {
		LockBreachEvent breach = investigation.advance();
		long number = this.numbers.incrementAndGet();
		this.reports.put(number, Report.of(breach, investigation));
		this.reports.remove(number - KEPT);
		publishWhenAnswered(number, investigation, breach);
	}

	private void publishWhenAnswered(long number, Investigation investigation, LockBreachEvent breach) {
		this.reports.replace(number, Report.of(breach, investigation));
		if (!investigation.isAnswered() && investigation.age().compareTo(LONGEST) < 0) {
			this.background.after(PAUSE, () -> publishWhenAnswered(number, investigation, investigation.advance()));
			return;
		}
		log(breach);
		if (breach.running()) {
			this.background.after(PAUSE, () -> follow(number, investigation));
		}
		this.publisher.accept(breach);
	}

	private void follow(long number, Investigation investigation) {
		LockBreachEvent breach = investigation.advance();
		if (this.reports.replace(number, Report.of(breach, investigation)) != null && breach.running()
				&& investigation.age().compareTo(LONGEST) < 0) {
			this.background.after(PAUSE, () -> follow(number, investigation));
		}
		else if (!breach.otherHolders().isEmpty()) {
			log(breach);
		}
	}

	private void log(LockBreachEvent breach) {
		// The ShedLock adapter warns of an overrun itself. Only an overlap is new here.
		boolean known = breach.cause() == LockBreachEvent.Cause.EXPIRED && breach.otherHolders().isEmpty()
				&& this.remedies.of(breach.key().name(), LockSettings.DEFAULTS).shedLock();
		String others = breach.otherHolders().isEmpty()
				? "No other holder was observed, but one may have acquired and released the lock in the meantime."
				: Printable.of(String.join(", ", breach.otherHolders()))
						+ " acquired the lock in the meantime, and the holders overlapped for at least "
						+ Times.text(breach.overlap()) + ".";
		(known ? logger.atInfo() : logger.atWarn()).addKeyValue("lock.name", Printable.of(breach.key().name()))
			.addKeyValue("lock.key", breach.key().id())
			.addKeyValue("lock.store", breach.store())
			.addKeyValue("lock.cause", breach.cause())
			.addKeyValue("lock.overlap", breach.overlap())
			.log("Lock-loss report for lock '{}' (token {}): {}. {} {} The critical section of {} {}.",
					breach.key().toDisplayString(), breach.fencingToken(), breach.cause(), breach.explanation(), others,
					breach.owner(), breach.running() ? "is still running" : "has ended");
	}

	@Override
	public void close() {
		this.background.close();
	}

	/**
	 * The locks that this instance has lost since startup.
	 *
	 * @param count the number of lost locks
	 * @param first the time of the first loss
	 * @param latest the time of the latest loss
	 */
	public record Losses(long count, Instant first, Instant latest) {
	}

	/**
	 * A retained report. An investigation ends after five minutes, so the lease
	 * determines whether the critical section is running. A lease that was
	 * garbage-collected has no running holder.
	 */
	private record Report(LockBreachEvent event, WeakReference<Lease> lease) {

		static Report of(LockBreachEvent event, Investigation investigation) {
			return new Report(copy(event, event.running()), new WeakReference<>(investigation.lease()));
		}

		LockBreachEvent current() {
			Lease lost = this.lease.get();
			return copy(this.event, lost != null && Investigation.isInUse(lost));
		}

		private static LockBreachEvent copy(LockBreachEvent event, boolean running) {
			return new LockBreachEvent(Internals.ACCESS.compact(event.key()), event.store(), event.fencingToken(),
					event.owner(), event.noticedAt(), event.cause(), event.explanation(), event.otherHolders(),
					event.overlap(), running);
		}

	}

}
