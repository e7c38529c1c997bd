package io.distributedlock.spring.aop;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.audit.AuditedBean;
import io.distributedlock.spring.audit.BeanChecks;
import io.distributedlock.spring.audit.EarlyProxies;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.audit.LifecycleMethods;
import io.distributedlock.spring.audit.ListenerConnections;
import io.distributedlock.spring.audit.MethodLock;
import io.distributedlock.spring.job.JobChecks;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;

/**
 * The startup audit, which reports in one message every annotation that does not take
 * effect. For the auto-configuration, not for applications.
 * <p>
 * The audit never creates a bean. A bean that does not exist at startup is checked by its
 * declared type, and again when its first instance is created. This post-processor has no
 * order, so it sees that instance with its proxy. A finding that would have failed
 * startup then fails every attempt to create the bean.
 */
public final class LockedBeans implements SmartInstantiationAwareBeanPostProcessor {

	private static final Logger logger = LoggerFactory.getLogger(LockedBeans.class);

	private final ConfigurableListableBeanFactory beanFactory;

	private final BeanChecks checks = new BeanChecks();

	private final ListenerConnections listeners;

	// During startup, the queued beans. Afterwards, the beans that have passed.
	private final Set<Identity> seen = ConcurrentHashMap.newKeySet();

	private final Queue<Candidate> unchecked = new ConcurrentLinkedQueue<>();

	private final Set<String> injectedEarly = ConcurrentHashMap.newKeySet();

	private final Set<Finding> reported = ConcurrentHashMap.newKeySet();

	// Guarded by itself, so that of two classes whose keys conflict, only one is added.
	private final Set<LockedClass> accepted = Collections.newSetFromMap(new IdentityHashMap<>());

	private volatile @Nullable DefaultDistributedLockAdvisor advisor;

	// Set after the audit at startup. A thread queues its bean before it reads this field
	// again, and the audit sets the field before it empties the queue, so no bean is left
	// over.
	private volatile @Nullable Rules rules;

	/**
	 * Creates an audit.
	 * @param beanFactory the beans to check
	 */
	public LockedBeans(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
		this.listeners = new ListenerConnections(beanFactory);
	}

	/**
	 * Makes an advisor leave invalid annotations to {@link #audit} instead of failing the
	 * creation of the first bean that has one.
	 * @param advisor the advisor
	 * @return the same advisor
	 */
	public DefaultDistributedLockAdvisor collectErrorsOf(DefaultDistributedLockAdvisor advisor) {
		advisor.setDeferErrors(true);
		this.advisor = advisor;
		return advisor;
	}

	/**
	 * Rejects a bean before a lifecycle callback could run a method without its lock.
	 */
	@Override
	public Object postProcessBeforeInitialization(Object bean, String beanName) {
		DefaultDistributedLockAdvisor advisor = this.advisor;
		Candidate candidate = (advisor != null) ? unwrap(beanName, bean) : null;
		if (advisor != null && candidate != null && !this.seen.contains(identity(candidate))) {
			Candidate declared = new Candidate(beanName, candidate.type(), null, false);
			Set<Finding> findings = new LinkedHashSet<>();
			unlessUnloadable(declared, () -> {
				if (LifecycleMethods.hasCallbacks(declared.type(), definition(declared))) {
					checkBean(declared, advisor, findings);
				}
			});
			failIfNecessary(findings, false);
		}
		return bean;
	}

	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		this.injectedEarly.add(beanName);
		return postProcessAfterInitialization(bean, beanName);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		Candidate candidate = unwrap(beanName, bean);
		if (candidate == null || this.seen.contains(identity(candidate))) {
			return bean;
		}
		Rules rules = this.rules;
		if (rules != null) {
			checkLateBean(candidate, rules);
		}
		else {
			enqueue(candidate);
			checkLeftOverBeans();
		}
		return bean;
	}

	private void enqueue(@Nullable Candidate candidate) {
		if (candidate != null && this.seen.add(identity(candidate))) {
			this.unchecked.add(candidate);
		}
	}

	// Inner beans get a new name for each instance.
	private Identity identity(Candidate bean) {
		return new Identity(this.beanFactory.containsLocalBean(bean.name()) ? bean.name() : "", bean.type());
	}

	/**
	 * Finds the annotated class behind any number of proxies, and the proxy that locks
	 * it.
	 */
	private static @Nullable Candidate unwrap(String beanName, Object bean) {
		// A scoped proxy delegates to the beans of its scope, and those are locked.
		if (bean instanceof ScopedObject) {
			return null;
		}
		Candidate found = null;
		for (Object layer = bean; layer != null; layer = AopProxyUtils.getSingletonTarget(layer)) {
			if (layer instanceof Advised advised && !TestDoubles.isMock(layer)
					&& Arrays.stream(advised.getAdvisors()).anyMatch(DefaultDistributedLockAdvisor.class::isInstance)) {
				return new Candidate(beanName, ClassUtils.getUserClass(AopUtils.getTargetClass(layer)), layer, true);
			}
			Class<?> type = ClassUtils.getUserClass(layer);
			if (!LockAnnotations.elements(type).isEmpty()) {
				found = TestDoubles.isMock(layer) ? null : new Candidate(beanName, type, layer, false);
			}
		}
		return found;
	}

	/**
	 * Checks all beans and reports the findings together.
	 * @param advisor the advisor that locks the beans
	 * @param failOnWarning whether warnings fail startup
	 * @param lockCheck an additional check of each lock, which reports a problem by
	 * throwing {@link InvalidDistributedLockException}
	 * @param lockWarnings finds additional warnings about a lock
	 * @throws InvalidDistributedLockException if startup must fail
	 */
	public void audit(DefaultDistributedLockAdvisor advisor, boolean failOnWarning, Consumer<DeclaredLock> lockCheck,
			Function<DeclaredLock, List<Finding>> lockWarnings) {
		Rules rules = new Rules(advisor, failOnWarning, lockCheck, lockWarnings);
		this.advisor = advisor;
		Set<Finding> findings = new LinkedHashSet<>();
		for (String beanName : this.beanFactory.getBeanNamesForType(Object.class, true, false)) {
			enqueueByName(beanName);
		}
		for (Candidate bean = this.unchecked.poll(); bean != null; bean = this.unchecked.poll()) {
			checkBean(bean, advisor, findings);
		}
		advisor.setDeferErrors(false);
		accept(advisor.source().all(), rules, findings);
		this.rules = rules;
		checkLeftOverBeans();
	}

	private void enqueueByName(String beanName) {
		Class<?> type = targetClass(beanName);
		if (type == null || ScopedObject.class.isAssignableFrom(type) || LockAnnotations.elements(type).isEmpty()) {
			return;
		}
		Object singleton = this.beanFactory.containsSingleton(beanName) ? this.beanFactory.getSingleton(beanName)
				: null;
		if (singleton == null || singleton instanceof FactoryBean) {
			this.unchecked.add(new Candidate(beanName, type, null, false));
		}
		else {
			// It may have been created before this post-processor was registered.
			enqueue(unwrap(beanName, singleton));
		}
	}

	private @Nullable Class<?> targetClass(String beanName) {
		try {
			Class<?> type = AutoProxyUtils.determineTargetClass(this.beanFactory, beanName);
			return (type != null) ? ClassUtils.getUserClass(type) : null;
		}
		catch (RuntimeException | LinkageError ex) {
			logger.debug("The class of bean '{}' cannot be determined, so the bean is not checked for @DistributedLock",
					beanName, ex);
			return null;
		}
	}

	private void checkLeftOverBeans() {
		Rules rules = this.rules;
		if (rules != null) {
			for (Candidate bean = this.unchecked.poll(); bean != null; bean = this.unchecked.poll()) {
				this.seen.remove(identity(bean));
				checkLateBean(bean, rules);
			}
		}
	}

	private void checkLateBean(Candidate bean, Rules rules) {
		Set<Finding> findings = new LinkedHashSet<>();
		checkBean(bean, rules.advisor(), findings);
		unlessUnloadable(bean, () -> accept(List.of(rules.advisor().source().inspect(bean.type())), rules, findings));
		this.seen.add(identity(bean));
	}

	/**
	 * Checks the locks of classes, also against those of the accepted classes, and
	 * reports all findings. A rejected class is not remembered, so it cannot fail other
	 * beans.
	 */
	private void accept(List<LockedClass> classes, Rules rules, Set<Finding> findings) {
		for (LockedClass locked : classes) {
			findings.addAll(locked.findings());
			locked.locks().forEach((lock) -> check(lock, rules, findings));
		}
		synchronized (this.accepted) {
			List<LockedClass> added = classes.stream().filter((locked) -> !this.accepted.contains(locked)).toList();
			if (!added.isEmpty()) {
				findings.addAll(KeyChecks.check(Stream.concat(this.accepted.stream(), added.stream())
					.flatMap((locked) -> locked.locks().stream())
					.toList()));
			}
			failIfNecessary(findings, rules.failOnWarning());
			this.accepted.addAll(added);
		}
		warn(findings);
	}

	private static void check(MethodLock lock, Rules rules, Set<Finding> findings) {
		DeclaredLock declared = DefaultDistributedLockAdvisor.declaredLock(lock);
		try {
			rules.lockCheck().accept(declared);
			findings.addAll(rules.lockWarnings().apply(declared));
		}
		catch (InvalidDistributedLockException ex) {
			findings.add(AuditFailures.toFinding(ex));
		}
	}

	private static void failIfNecessary(Set<Finding> findings, boolean failOnWarning) {
		if (findings.stream().anyMatch((finding) -> finding.fatal() || failOnWarning)) {
			throw AuditFailures.of(findings);
		}
	}

	private void checkBean(Candidate bean, DefaultDistributedLockAdvisor advisor, Set<Finding> findings) {
		unlessUnloadable(bean, () -> {
			LockedClass locked = advisor.source().inspect(bean.type());
			findings.addAll(locked.findings());
			// These checks create the decorators and the transaction manager, which may
			// depend on an unfinished bean.
			if (bean.instance() != null || !this.beanFactory.isCurrentlyInCreation(bean.name())) {
				findings.addAll(FuturePropagation.check(bean.type(), locked.locks(), advisor, this.beanFactory));
				findings.addAll(this.listeners.check(bean.type(), locked.locks()));
			}
			if (advisor.isEnabled() && this.injectedEarly.contains(bean.name())) {
				findings.addAll(EarlyProxies.check(bean.name(), locked.locks(),
						(method) -> JobChecks.isScheduled(method, this.beanFactory)));
			}
			findings.addAll(JobChecks.check(locked.locks(), this.beanFactory));
			if (!locked.hasErrors() || LockOperationSource.canBeProxied(bean.type())) {
				findings.addAll(this.checks.check(audited(bean, locked, advisor)));
			}
		});
	}

	private static void unlessUnloadable(Candidate bean, Runnable check) {
		try {
			check.run();
		}
		catch (IllegalStateException ex) {
			if (!(ex.getCause() instanceof LinkageError)) {
				throw ex;
			}
			// A lazy bean whose dependencies are missing cannot be created either.
			logger.debug("The methods of bean '{}' cannot be determined,"
					+ " so the bean is not checked for @DistributedLock", bean.name(), ex);
		}
	}

	private AuditedBean audited(Candidate bean, LockedClass locked, DefaultDistributedLockAdvisor advisor) {
		BeanDefinition definition = definition(bean);
		// Spring has created a proxy, but it is opaque or another object wraps it.
		boolean hidden = !bean.proxied() && !(bean.instance() instanceof Advised) && definition != null
				&& definition.hasAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE);
		return new AuditedBean(bean.name(), bean.type(), definition, hidden ? null : bean.instance(), bean.proxied(),
				LockAnnotations.elements(bean.type()), locked.locks(), !locked.findings().isEmpty(), advisor);
	}

	private @Nullable BeanDefinition definition(Candidate bean) {
		// The definition of a FactoryBean describes the factory, not its product.
		boolean described = this.beanFactory.containsBeanDefinition(bean.name())
				&& this.beanFactory.isFactoryBean(bean.name()) == FactoryBean.class.isAssignableFrom(bean.type());
		return described ? this.beanFactory.getMergedBeanDefinition(bean.name()) : null;
	}

	private void warn(Collection<Finding> findings) {
		List<Finding> unreported = new ArrayList<>(findings);
		unreported.removeIf((finding) -> !this.reported.add(finding));
		if (!unreported.isEmpty()) {
			logger.warn("@DistributedLock may not work as intended on {}:{}", Finding.locations(unreported),
					Finding.list(unreported, (finding) -> finding.problem() + " " + finding.action()));
		}
	}

	private record Rules(DefaultDistributedLockAdvisor advisor, boolean failOnWarning, Consumer<DeclaredLock> lockCheck,
			Function<DeclaredLock, List<Finding>> lockWarnings) {
	}

	private record Identity(String name, Class<?> type) {
	}

	private record Candidate(String name, Class<?> type, @Nullable Object instance, boolean proxied) {
	}

}
