package io.distributedlock.boot.autoconfigure.shedlock;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import io.distributedlock.spring.job.JobDetector;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Looks, when all beans are there, for settings of ShedLock's locks that cannot work with
 * a job, or have no effect since ShedLock itself says how long a lock lasts.
 *
 * @param properties the configuration
 * @param name the name of ShedLock's locks
 * @param beanFactory the bean factory
 */
record ShedLockSettingsCheck(DistributedLockProperties properties, String name,
		ConfigurableListableBeanFactory beanFactory) implements StartupCheck {

	private static final Logger logger = LoggerFactory.getLogger(ShedLockSettingsCheck.class);

	private static final boolean ANNOTATIONS_PRESENT = ClassUtils.isPresent(
			"net.javacrumbs.shedlock.spring.annotation.SchedulerLock", ShedLockSettingsCheck.class.getClassLoader());

	@Override
	public Stream<Finding> check(Application application) {
		List<Finding> findings = new ArrayList<>();
		if (ANNOTATIONS_PRESENT && JobDetector.isSchedulingEnabled(this.beanFactory)) {
			rejectUnlockedJobs(findings);
		}
		this.properties.entryFor(this.name)
			.filter((entry) -> this.beanFactory.containsBean("shedLockName"))
			.ifPresent((entry) -> {
				List<String> ignored = ignored(entry);
				if (!ignored.isEmpty()) {
					logger.warn(
							"The following settings in distributed-lock.locks.{} have no effect: {}."
									+ " ShedLock specifies the duration of each of its locks (lockAtMostFor,"
									+ " lockAtLeastFor) and does not wait. Remove these settings.",
							Printable.of(this.name), String.join(", ", ignored));
				}
				if (entry.onOutage() == OnOutage.LOCAL && ANNOTATIONS_PRESENT) {
					refuseLeastTimes(findings);
				}
			});
		return findings.stream();
	}

	private void rejectUnlockedJobs(List<Finding> findings) {
		Set<String> jobs = SchedulerLocks.notIntercepted(this.beanFactory);
		if (!jobs.isEmpty()) {
			findings.add(Finding.setup("ShedLock",
					"@SchedulerLock has no effect on " + String.join(", ", jobs)
							+ ", so every instance would run these jobs.",
					"Add @EnableSchedulerLock(defaultLockAtMostFor = \"10m\") to a configuration class. To run the jobs"
							+ " without a lock, as in a test, set distributed-lock.shedlock.enabled=false."));
		}
	}

	private static List<String> ignored(DistributedLockProperties.Lock entry) {
		List<String> ignored = new ArrayList<>();
		addIf(entry.ttl() != null, "ttl", ignored);
		addIf(entry.waitTime() != null, "wait-time", ignored);
		addIf(entry.renew() != null, "renew", ignored);
		addIf(entry.minHold() != null, "min-hold", ignored);
		addIf(entry.maxHold() != null, "max-hold", ignored);
		addIf(entry.keepFor() != null, "keep-for", ignored);
		addIf(entry.permits() != null, "permits", ignored);
		addIf(entry.adaptiveTtl() != null && entry.adaptiveTtl().enabled(), "adaptive-ttl", ignored);
		return ignored;
	}

	private static void addIf(boolean given, String setting, List<String> ignored) {
		if (given) {
			ignored.add(setting);
		}
	}

	private void refuseLeastTimes(List<Finding> findings) {
		Set<String> jobs = SchedulerLocks.withLeastTime(this.beanFactory);
		if (!jobs.isEmpty()) {
			findings.add(Finding.setup("ShedLock",
					"distributed-lock.locks." + Printable.of(this.name)
							+ ".on-outage is local, but lockAtLeastFor is set for " + String.join(", ", jobs)
							+ ". A minimum-hold period requires the store, so every run would fail.",
					"Remove either lockAtLeastFor (and defaultLockAtLeastFor) or on-outage."));
		}
	}

}
