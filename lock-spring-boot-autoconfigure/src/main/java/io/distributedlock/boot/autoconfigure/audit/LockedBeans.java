package io.distributedlock.boot.autoconfigure.audit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.aop.LockAnnotations;
import io.distributedlock.spring.aop.LockOperationSource;
import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.aop.TestDoubles;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.AuditedBean;
import io.distributedlock.spring.audit.BeanChecks;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.LifecycleMethods;
import io.distributedlock.spring.method.LockOperation;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Finds the annotated beans for the {@link StartupAudit}.
 * <p>
 * The audit never creates a bean. A bean that does not exist at startup is checked by its
 * declared type, and again when its first instance is created. This post-processor has no
 * order, so it sees that instance with its proxy. A finding that would have failed
 * startup then fails every attempt to create the bean.
 */
public final class LockedBeans implements SmartInstantiationAwareBeanPostProcessor {

	private static final Logger logger = LoggerFactory.getLogger(LockedBeans.class);

	private final ConfigurableListableBeanFactory beanFactory;

	private final Supplier<StartupAudit> audit;

	// During startup, the queued beans. Afterwards, the beans that have passed.
	private final Set<Identity> seen = ConcurrentHashMap.newKeySet();

	private final Queue<Candidate> unchecked = new ConcurrentLinkedQueue<>();

	private final Set<String> injectedEarly = ConcurrentHashMap.newKeySet();

	private volatile @Nullable DefaultDistributedLockAdvisor advisor;

	// Set after the audit at startup. A thread queues its bean before it reads this field
	// again, and the audit sets the field before it empties the queue, so no bean is left
	// over.
	private volatile boolean started;

	public LockedBeans(ConfigurableListableBeanFactory beanFactory, Supplier<StartupAudit> audit) {
		this.beanFactory = beanFactory;
		this.audit = SingletonSupplier.of(audit);
	}

	/**
	 * Makes an advisor leave invalid annotations to {@link #audit} instead of failing the
	 * creation of the first bean that has one.
	 * @param advisor the advisor
	 * @return the same advisor
	 */
	public DefaultDistributedLockAdvisor collectErrorsOf(DefaultDistributedLockAdvisor advisor) {
		advisor.deferErrors();
		this.advisor = advisor;
		return advisor;
	}

	/**
	 * Rejects a bean before a lifecycle callback could run a method without its lock.
	 * After startup, Spring also schedules its jobs before the bean is complete.
	 */
	@Override
	public Object postProcessBeforeInitialization(Object bean, String beanName) {
		Candidate candidate = (this.advisor != null) ? unwrap(beanName, bean) : null;
		if (candidate != null && !this.seen.contains(identity(candidate))) {
			BeanChecks.unlessUnloadable(beanName, () -> {
				Application declared = describe(List.of(new Candidate(beanName, candidate.type(), null, false)), true);
				if (LifecycleMethods.hasCallbacks(candidate.type(), definition(candidate))
						|| (this.started && declared.operations().anyMatch(LockOperation::scheduled))) {
					requireValid(declared);
				}
			});
		}
		return bean;
	}

	private void requireValid(Application application) {
		List<Finding> findings = this.audit.get().checkAnnotations(application);
		if (findings.stream().anyMatch(Finding::fatal)) {
			throw failure(findings);
		}
	}

	/**
	 * Rejects the calls of a bean with a wrong key. Another bean can call it before the
	 * audit fails startup.
	 */
	private void blockIfInvalid(Candidate bean) {
		if (this.advisor != null && bean.proxied() && bean.instance() instanceof Advised proxy && !proxy.isFrozen()) {
			List<Finding> findings = this.audit.get().checkKeys(describe(List.of(bean), true));
			if (findings.stream().anyMatch(Finding::fatal)) {
				proxy.addAdvisor(0, new DefaultPointcutAdvisor(Objects.requireNonNull(this.advisor).getPointcut(),
						(MethodInterceptor) (_) -> {
							throw failure(findings);
						}));
			}
		}
	}

	private RuntimeException failure(List<Finding> findings) {
		if (this.started) {
			return StartupAudit.failure(findings);
		}
		List<Candidate> all = new ArrayList<>(this.unchecked);
		for (String name : this.beanFactory.getBeanNamesForType(Object.class, true, false)) {
			Class<?> type = this.beanFactory.containsSingleton(name) ? null : annotatedClass(name);
			if (type != null) {
				all.add(new Candidate(name, type, null, false));
			}
		}
		return this.audit.get().abort(findings, describe(all, false));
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
		if (this.started) {
			checkLateBean(candidate);
		}
		else {
			blockIfInvalid(candidate);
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

	void audit() {
		// The application may have declared another advisor.
		DefaultDistributedLockAdvisor advisor = this.beanFactory.getBean(DefaultDistributedLockAdvisor.class);
		this.advisor = advisor;
		Stream.of(this.beanFactory.getBeanNamesForType(Object.class, true, false)).forEach(this::enqueueByName);
		List<Candidate> queued = List.copyOf(this.unchecked);
		queued.forEach((_) -> this.unchecked.remove());
		this.audit.get().check(new Application(describe(queued, false).beans(), advisor.source().all()));
		this.started = true;
		checkLeftOverBeans();
	}

	private void enqueueByName(String beanName) {
		Class<?> type = annotatedClass(beanName);
		if (type == null) {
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

	private @Nullable Class<?> annotatedClass(String beanName) {
		Class<?> type = targetClass(this.beanFactory, beanName);
		return (type == null || ScopedObject.class.isAssignableFrom(type) || LockAnnotations.elements(type).isEmpty())
				? null : type;
	}

	public static @Nullable Class<?> targetClass(ConfigurableListableBeanFactory beanFactory, String beanName) {
		try {
			Class<?> type = AutoProxyUtils.determineTargetClass(beanFactory, beanName);
			return (type != null) ? ClassUtils.getUserClass(type) : null;
		}
		catch (RuntimeException | LinkageError ex) {
			logger.debug("The class of bean '{}' cannot be determined, so the bean is not checked for lock annotations",
					beanName, ex);
			return null;
		}
	}

	private void checkLeftOverBeans() {
		if (this.started) {
			for (Candidate bean = this.unchecked.poll(); bean != null; bean = this.unchecked.poll()) {
				this.seen.remove(identity(bean));
				checkLateBean(bean);
			}
		}
	}

	private void checkLateBean(Candidate bean) {
		this.audit.get().checkLater(describe(List.of(bean), false));
		this.seen.add(identity(bean));
	}

	private Application describe(List<Candidate> candidates, boolean unfinished) {
		DefaultDistributedLockAdvisor advisor = Objects.requireNonNull(this.advisor);
		Application application = new Application(new ArrayList<>(), new ArrayList<>());
		candidates.forEach((bean) -> BeanChecks.unlessUnloadable(bean.name(), () -> {
			LockedClass locked = advisor.source().inspect(bean.type());
			application.classes().add(locked);
			if (!locked.hasErrors() || LockOperationSource.canBeProxied(bean.type())) {
				application.beans().add(audited(bean, locked, advisor, unfinished));
			}
		}));
		return application;
	}

	private AuditedBean audited(Candidate bean, LockedClass locked, DefaultDistributedLockAdvisor advisor,
			boolean unfinished) {
		BeanDefinition definition = definition(bean);
		// Spring has created a proxy, but it is opaque or another object wraps it.
		boolean hidden = !bean.proxied() && !(bean.instance() instanceof Advised) && definition != null
				&& definition.hasAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE);
		return new AuditedBean(bean.name(), bean.type(), definition, hidden ? null : bean.instance(), bean.proxied(),
				locked.locks(), locked.hasErrors(), this.injectedEarly.contains(bean.name()), unfinished, advisor,
				this.beanFactory);
	}

	private @Nullable BeanDefinition definition(Candidate bean) {
		// The definition of a FactoryBean describes the factory, not its product.
		boolean described = this.beanFactory.containsBeanDefinition(bean.name())
				&& this.beanFactory.isFactoryBean(bean.name()) == FactoryBean.class.isAssignableFrom(bean.type());
		return described ? this.beanFactory.getMergedBeanDefinition(bean.name()) : null;
	}

	private record Identity(String name, Class<?> type) {
	}

	private record Candidate(String name, Class<?> type, @Nullable Object instance, boolean proxied) {
	}

}
