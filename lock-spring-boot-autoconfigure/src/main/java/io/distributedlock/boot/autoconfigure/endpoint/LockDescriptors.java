package io.distributedlock.boot.autoconfigure.endpoint;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.HotLock;
import io.distributedlock.LockInspector.LockStatistics;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.advisor.Finding;
import io.distributedlock.boot.autoconfigure.endpoint.AdviceDescriptor.FindingDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LockDescriptor.QueuedDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LockDescriptor.ShareDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LockDescriptor.StoredLockDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.AdaptiveTtlDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.BreachDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HeldLockDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HolderDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HotLockDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.JobDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.LockStatisticsDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.RejectionDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.SettingsDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.WaitedLockDescriptor;
import io.distributedlock.hook.ObservedHoldTime;
import io.distributedlock.spring.event.LockBreachEvent;
import io.distributedlock.spring.job.Job;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.Sanitizer;

/**
 * Turns what the inspector tells into what the endpoint shows, keys sanitized.
 */
final class LockDescriptors {

	/**
	 * A sanitizing function sees each part of a key under this and the lock's name.
	 */
	static final String DATA_KEY_PREFIX = "lock.";

	private final Sanitizer sanitizer;

	LockDescriptors(Sanitizer sanitizer) {
		this.sanitizer = sanitizer;
	}

	List<String> key(LockKey key) {
		List<String> parts = new ArrayList<>(key.parts().size());
		for (String part : key.parts()) {
			Object shown = this.sanitizer.sanitize(new SanitizableData(null, DATA_KEY_PREFIX + key.name(), part), true);
			parts.add(String.valueOf(shown));
		}
		return parts;
	}

	String id(LockKey key) {
		List<String> shown = key(key);
		return shown.equals(key.parts()) ? key.id() : key.name() + ":" + String.join(":", shown);
	}

	String error(LockKey key, LockStoreException failure) {
		String message = String.valueOf(failure.getMessage());
		String shown = Printable.of(id(key));
		return shown.equals(key.id()) ? message
				: message.replace(key.toDisplayString(), shown).replace(key.id(), shown);
	}

	HeldLockDescriptor held(HeldLock lock) {
		return new HeldLockDescriptor(id(lock.key()), lock.key().name(), key(lock.key()), lock.store(), lock.owner(),
				Long.toString(lock.fencingToken()), millis(lock.held()), millis(lock.remaining()), lock.nested(),
				lock.waiters(), lock.isDegraded());
	}

	WaitedLockDescriptor waited(WaitedLock lock, @Nullable List<HolderDescriptor> holders) {
		return new WaitedLockDescriptor(id(lock.key()), lock.key().name(), key(lock.key()), lock.store(),
				lock.waiters(), millis(lock.longestWait()), holders);
	}

	HotLockDescriptor hot(HotLock lock) {
		return new HotLockDescriptor(id(lock.key()), lock.key().name(), key(lock.key()), lock.store(),
				Math.round(lock.share() * 1000) / 1000.0, lock.waits(), millis(lock.longestWait()));
	}

	AdaptiveTtlDescriptor adaptiveTtl(ObservedHoldTime observed) {
		Duration ttl = observed.ttl();
		return new AdaptiveTtlDescriptor(observed.name(), observed.holds(), millis(observed.quantile()),
				(ttl != null) ? millis(ttl) : null);
	}

	LockStatisticsDescriptor statistics(LockStatistics statistics, @Nullable LockSettings settings) {
		return new LockStatisticsDescriptor(statistics.name(), statistics.acquired(), statistics.refused(),
				statistics.shed(), statistics.failed(), statistics.lost(), statistics.localHandoffs(),
				average(statistics.totalWait(), statistics.acquired()),
				average(statistics.totalHold(), statistics.acquired()), (settings != null) ? settings(settings) : null);
	}

	private static SettingsDescriptor settings(LockSettings all) {
		return new SettingsDescriptor(Objects.requireNonNull(all.store()), Objects.requireNonNull(all.ttl()),
				Objects.requireNonNull(all.waitTime()), Objects.requireNonNull(all.minHold()),
				Objects.requireNonNull(all.maxHold()), Boolean.TRUE.equals(all.renew()),
				Objects.requireNonNull(all.permits()));
	}

	BreachDescriptor breach(LockBreachEvent breach) {
		return new BreachDescriptor(id(breach.key()), breach.store(), Long.toString(breach.fencingToken()),
				breach.owner(), breach.noticedAt().truncatedTo(ChronoUnit.MILLIS), breach.cause(), breach.explanation(),
				breach.otherHolders(), breach.overlap(), breach.running());
	}

	RejectionDescriptor rejection(RecentRejections.Rejection rejection) {
		return new RejectionDescriptor(id(rejection.key()), rejection.store(),
				rejection.time().truncatedTo(ChronoUnit.MILLIS), rejection.reason(), rejection.holder(),
				rejection.earlierCallCompleted());
	}

	JobDescriptor job(Job job) {
		Job.Activity activity = job.activity();
		return new JobDescriptor(job.location(), job.beanName(), activity.latestTrigger(), activity.outcome(),
				activity.latestRun());
	}

	FindingDescriptor finding(Finding finding) {
		return new FindingDescriptor(finding.rule().name(), finding.rule().severity(),
				(finding.key() != null) ? id(finding.key()) : finding.subject(), finding.seen(),
				finding.rule().consequence(), finding.remedy());
	}

	private static Duration average(Duration total, long count) {
		return (count > 0) ? millis(total.dividedBy(count)) : Duration.ZERO;
	}

	// Down, so that no lock is shown to last longer than it does.
	static Duration millis(Duration duration) {
		return duration.truncatedTo(ChronoUnit.MILLIS);
	}

	StoredLockDescriptor stored(StoredLock lock, LockInspector inspector) {
		return new StoredLockDescriptor(lock.state(), lock.instance(), token(lock.firstToken()),
				token(lock.lastToken()), millis(lock.remaining()),
				lock.queue()
					.stream()
					.map((entry) -> new QueuedDescriptor(entry.instance(), entry.since(), entry.alive()))
					.toList(),
				lock.shares()
					.stream()
					.map((share) -> new ShareDescriptor(share.instance(), share.state(), token(share.token()),
							millis(share.remaining())))
					.toList(),
				inspector.grantedAt(lock.store(), lock.firstToken())
					.map((time) -> time.truncatedTo(ChronoUnit.MILLIS))
					.orElse(null),
				lock.period());
	}

	static @Nullable String token(long token) {
		return (token != 0) ? Long.toString(token) : null;
	}

}
