package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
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
 * endpoint. A report comes as soon as the store answers, and is kept current while the
 * work goes on.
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

	private final ConcurrentSkipListMap<Long, LockBreachEvent> reports = new ConcurrentSkipListMap<>();

	private final AtomicLong numbers = new AtomicLong();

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
		return List.copyOf(this.reports.descendingMap().values());
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.inspector = inspector;
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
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
		if (!investigation.isAnswered() && investigation.age().compareTo(LONGEST) < 0) {
			this.background.after(PAUSE, () -> open(investigation));
			return;
		}
		long number = this.numbers.incrementAndGet();
		this.reports.put(number, compact(breach));
		this.reports.remove(number - KEPT);
		log(breach);
		if (breach.running()) {
			this.background.after(PAUSE, () -> follow(number, investigation));
		}
		this.publisher.accept(breach);
	}

	private void follow(long number, Investigation investigation) {
		LockBreachEvent breach = investigation.advance();
		if (this.reports.replace(number, compact(breach)) != null && breach.running()
				&& investigation.age().compareTo(LONGEST) < 0) {
			this.background.after(PAUSE, () -> follow(number, investigation));
		}
		else if (!breach.otherHolders().isEmpty()) {
			log(breach);
		}
	}

	private static LockBreachEvent compact(LockBreachEvent report) {
		return new LockBreachEvent(Internals.ACCESS.compact(report.key()), report.store(), report.fencingToken(),
				report.owner(), report.noticedAt(), report.cause(), report.explanation(), report.otherHolders(),
				report.overlap(), report.running());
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

}
