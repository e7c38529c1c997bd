package io.distributedlock.spring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

import io.distributedlock.spring.LockOperationSource.LockedClass;
import io.distributedlock.spring.audit.AuditedBean;
import io.distributedlock.spring.audit.BeanChecks;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.audit.MethodLock;
import io.distributedlock.spring.audit.ScheduledJobs;
import io.distributedlock.spring.audit.WaitTimes;
import io.distributedlock.spring.method.OuterAdvice;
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
 * order, so it sees that instance with its proxy.
 */
public final class LockedBeans implements SmartInstantiationAwareBeanPostProcessor {

	private static final Logger logger = LoggerFactory.getLogger(LockedBeans.class);

	private final ConfigurableListableBeanFactory beanFactory;

	private final BeanChecks checks = new BeanChecks();

	private final Set<Identity> seen = ConcurrentHashMap.newKeySet();

	private final Queue<Candidate> unchecked = new ConcurrentLinkedQueue<>();

	private final Set<Finding> reported = ConcurrentHashMap.newKeySet();

	// Set after the audit at startup. A thread adds its bean before it reads this field,
	// and the audit sets the field before it empties the queue, so no bean is left over.
	private volatile @Nullable DistributedLockAdvisor advisor;

	/**
	 * Creates an audit.
	 * @param beanFactory the beans to check
	 */
	public LockedBeans(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	/**
	 * Makes an advisor leave invalid annotations to {@link #audit} instead of failing the
	 * creation of the first bean that has one.
	 * @param advisor the advisor
	 * @return the same advisor
	 */
	public DistributedLockAdvisor collectErrorsOf(DistributedLockAdvisor advisor) {
		advisor.setDeferErrors(true);
		return advisor;
	}

	@Override
	public Object getEarlyBeanReference(Object bean, String beanName) {
		return postProcessAfterInitialization(bean, beanName);
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (enqueue(beanName, bean)) {
			checkLateBeans();
		}
		return bean;
	}

	private boolean enqueue(String beanName, Object bean) {
		// A scoped proxy delegates to the beans of its scope, and those are locked.
		Candidate candidate = (bean instanceof ScopedObject) ? null : unwrap(beanName, bean);
		// Inner beans get a new name for each instance.
		return candidate != null
				&& this.seen
					.add(new Identity(this.beanFactory.containsLocalBean(beanName) ? beanName : "", candidate.type()))
				&& this.unchecked.add(candidate);
	}

	/**
	 * Finds the annotated class behind any number of proxies, and the proxy that locks
	 * it.
	 */
	private static @Nullable Candidate unwrap(String beanName, Object bean) {
		Candidate found = null;
		for (Object layer = bean; layer != null; layer = AopProxyUtils.getSingletonTarget(layer)) {
			if (layer instanceof Advised advised && !TestDoubles.isMock(layer)
					&& Arrays.stream(advised.getAdvisors()).anyMatch(DistributedLockAdvisor.class::isInstance)) {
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
	 * @throws InvalidDistributedLockException if startup must fail
	 */
	public void audit(DistributedLockAdvisor advisor, boolean failOnWarning, Consumer<DeclaredLock> lockCheck) {
		Set<Finding> findings = new LinkedHashSet<>();
		for (String beanName : this.beanFactory.getBeanNamesForType(Object.class, true, false)) {
			enqueueByName(beanName);
		}
		checkQueue(advisor, findings);
		for (LockedClass locked : advisor.source().all()) {
			findings.addAll(locked.findings());
			locked.locks().forEach((lock) -> check(lock, lockCheck, findings));
		}
		checkKeys(advisor, findings);
		advisor.setDeferErrors(false);
		if (findings.stream().anyMatch((finding) -> finding.fatal() || failOnWarning)) {
			throw InvalidDistributedLockException.of(findings);
		}
		warn(findings);
		this.advisor = advisor;
		checkLateBeans();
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
			enqueue(beanName, singleton);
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

	private static void check(MethodLock lock, Consumer<DeclaredLock> lockCheck, Set<Finding> findings) {
		try {
			lockCheck.accept(DistributedLockAdvisor.declaredLock(lock));
		}
		catch (InvalidDistributedLockException ex) {
			findings.add(ex.toFinding(lock.enforced()));
		}
	}

	private static void checkKeys(DistributedLockAdvisor advisor, Set<Finding> findings) {
		findings
			.addAll(KeyChecks.check(advisor.source().all().stream().flatMap((type) -> type.locks().stream()).toList()));
	}

	private void checkLateBeans() {
		DistributedLockAdvisor advisor = this.advisor;
		if (advisor != null) {
			Set<Finding> findings = new LinkedHashSet<>();
			checkQueue(advisor, findings);
			checkKeys(advisor, findings);
			warn(findings);
		}
	}

	private void checkQueue(DistributedLockAdvisor advisor, Set<Finding> findings) {
		for (Candidate bean = this.unchecked.poll(); bean != null; bean = this.unchecked.poll()) {
			try {
				LockedClass locked = advisor.source().inspect(bean.type());
				findings.addAll(locked.findings());
				findings.addAll(FuturePropagation.check(bean.type(), locked.locks(), advisor, this.beanFactory));
				if (bean.instance() instanceof Advised proxy) {
					for (MethodLock lock : locked.locks()) {
						OuterAdvice.check(proxy, advisor.getAdvice(), lock.operation(), bean.type());
					}
					ScheduledJobs.check(locked.locks(), this.beanFactory);
					WaitTimes.check(locked.locks());
				}
				if (!locked.hasErrors() || LockOperationSource.canBeProxied(bean.type())) {
					findings.addAll(this.checks.check(audited(bean, locked, advisor)));
				}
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
	}

	private AuditedBean audited(Candidate bean, LockedClass locked, DistributedLockAdvisor advisor) {
		String name = bean.name();
		// The definition of a FactoryBean describes the factory, not its product.
		boolean described = this.beanFactory.containsBeanDefinition(name)
				&& this.beanFactory.isFactoryBean(name) == FactoryBean.class.isAssignableFrom(bean.type());
		BeanDefinition definition = described ? this.beanFactory.getMergedBeanDefinition(name) : null;
		return new AuditedBean(name, bean.type(), definition, bean.instance(), bean.proxied(),
				LockAnnotations.elements(bean.type()), locked.locks(), !locked.findings().isEmpty(),
				advisor.getPointcut().getMethodMatcher());
	}

	private void warn(Collection<Finding> findings) {
		List<Finding> unreported = new ArrayList<>(findings);
		unreported.removeIf((finding) -> !this.reported.add(finding));
		if (!unreported.isEmpty()) {
			logger.warn("@DistributedLock does not protect {}:{}", Finding.locations(unreported),
					Finding.list(unreported, (finding) -> finding.problem() + " " + finding.action()));
		}
	}

	private record Identity(String name, Class<?> type) {
	}

	private record Candidate(String name, Class<?> type, @Nullable Object instance, boolean proxied) {
	}

}
