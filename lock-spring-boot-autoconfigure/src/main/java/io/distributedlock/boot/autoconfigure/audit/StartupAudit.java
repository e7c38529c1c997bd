package io.distributedlock.boot.autoconfigure.audit;

import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.BeanChecks;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.audit.StartupCheck;
import io.distributedlock.spring.job.MethodLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.util.StringUtils;

/**
 * Runs every {@link StartupCheck} of a context, and reports all findings together.
 */
public final class StartupAudit implements SmartInitializingSingleton {

	private static final Logger logger = LoggerFactory.getLogger(StartupAudit.class);

	private final ConfigurableListableBeanFactory beanFactory;

	private final KeyChecks keys = new KeyChecks();

	private final BeanChecks beans = new BeanChecks();

	private final Set<Finding> logged = ConcurrentHashMap.newKeySet();

	// Guarded by itself, so that of two classes whose keys conflict, only one is added.
	private final Set<LockedClass> accepted = Collections.newSetFromMap(new IdentityHashMap<>());

	private final AtomicBoolean aborting = new AtomicBoolean();

	private volatile List<StartupCheck> checks = List.of();

	StartupAudit(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.checks = findChecks();
		this.beanFactory.getBeansOfType(LockedBeans.class, false, false)
			.values()
			.stream()
			.findFirst()
			.ifPresentOrElse(LockedBeans::audit, () -> check(new Application(List.of(), List.of())));
	}

	private List<StartupCheck> findChecks() {
		Stream<StartupCheck> declared = this.beanFactory.getBeansOfType(StartupCheck.class, false, false)
			.values()
			.stream()
			.sorted(AnnotationAwareOrderComparator.INSTANCE);
		return Stream.concat(Stream.of(this.keys, this.beans), declared).toList();
	}

	void check(Application application) {
		accept(application, this.checks.stream().flatMap((check) -> check.check(application)));
	}

	void checkLater(Application added) {
		accept(added, Stream.concat(checkAnnotations(added).stream(),
				this.checks.stream().flatMap((check) -> check.checkLater(added))));
	}

	/**
	 * Finds the mistakes of beans that may be unfinished, without creating other beans.
	 */
	List<Finding> checkAnnotations(Application application) {
		return Stream.concat(this.keys.check(application), this.beans.check(application)).distinct().toList();
	}

	List<Finding> checkKeys(Application application) {
		return this.keys.check(application).toList();
	}

	/**
	 * Creates the failure of a startup that cannot continue until the audit, with all
	 * findings that are available.
	 */
	RuntimeException abort(List<Finding> reasons, Application application) {
		Set<Finding> findings = new LinkedHashSet<>(reasons);
		// A check can create a bean that aborts too.
		if (this.aborting.compareAndSet(false, true)) {
			for (StartupCheck check : findChecks()) {
				try {
					check.check(application).forEach(findings::add);
				}
				catch (BeansException ex) {
					logger.debug("A startup check was skipped, because it needs a bean that cannot be created", ex);
				}
			}
			findings.addAll(compareKeys(application.classes().stream().distinct()));
			this.aborting.set(false);
		}
		return failure(findings);
	}

	/**
	 * Compares the keys with those of the accepted classes, and reports all findings. A
	 * rejected class is not remembered, so it cannot fail other beans.
	 */
	private void accept(Application application, Stream<Finding> found) {
		Set<Finding> findings = found.collect(Collectors.toCollection(LinkedHashSet::new));
		boolean strict = !findings.isEmpty() && this.beanFactory.getBeanProvider(LockAuditProperties.class)
			.stream()
			.anyMatch(LockAuditProperties::failOnWarning);
		synchronized (this.accepted) {
			if (!this.accepted.containsAll(application.classes())) {
				findings.addAll(compareKeys(Stream.concat(this.accepted.stream(),
						application.classes().stream().filter((locked) -> !this.accepted.contains(locked)))));
			}
			if (strict || findings.stream().anyMatch(Finding::fatal)) {
				throw failure(findings);
			}
			this.accepted.addAll(application.classes());
		}
		findings.removeIf((finding) -> !this.logged.add(finding));
		if (!findings.isEmpty()) {
			logger.warn("@DistributedLock may not work as intended on {}:{}", locations(findings.stream()),
					list(findings, (finding) -> finding.problem() + " " + finding.action()));
		}
	}

	private List<Finding> compareKeys(Stream<LockedClass> classes) {
		return this.keys
			.compare(classes.flatMap((locked) -> locked.locks().stream()).map(MethodLock::operation).toList());
	}

	static RuntimeException failure(Collection<Finding> findings) {
		Finding first = findings.iterator().next();
		String problem = first.problem();
		String action = first.action();
		if (findings.size() > 1 || !first.fatal()) {
			problem = "the startup audit found the following."
					+ list(findings, (finding) -> (finding.fatal() ? "" : "(warning) ") + finding.problem())
					+ System.lineSeparator();
			action = "Apply these remedies." + list(findings, Finding::action);
		}
		if (findings.stream().noneMatch(Finding::fatal)) {
			action += "%nTo start anyway, set distributed-lock.audit.fail-on-warning=false.".formatted();
		}
		String annotated = locations(findings.stream().filter((finding) -> finding.kind() != Finding.Kind.SETUP));
		return annotated.isEmpty()
				? new LockStoreSetupException((findings.size() > 1) ? StringUtils.capitalize(problem) : problem, action)
				: new InvalidDistributedLockException(annotated, problem, action,
						(findings.size() == 1) ? first.cause() : null);
	}

	private static String locations(Stream<Finding> findings) {
		return findings.map(Finding::location).distinct().sorted().collect(Collectors.joining(", "));
	}

	private static String list(Collection<Finding> findings, Function<Finding, String> text) {
		return findings.stream()
			.map((finding) -> "%n - %s: %s".formatted(finding.location(), text.apply(finding)))
			.sorted()
			.collect(Collectors.joining());
	}

}
