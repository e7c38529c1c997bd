package io.distributedlock.spring.job;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.distributedlock.spring.DistributedLockAdvisor;
import io.distributedlock.spring.InvalidDistributedLockException;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.util.ClassUtils;

/**
 * Finds the jobs among the beans.
 * <p>
 * This post-processor has no order, so it sees a bean before Spring schedules its tasks,
 * and again with its complete proxy.
 */
public final class JobDetector implements BeanPostProcessor, SmartInitializingSingleton, ApplicationContextAware {

	private static final String CONFIGURER_BEAN_NAME = "distributedLockSchedulingConfigurer";

	private final Jobs jobs;

	private final ConfigurableListableBeanFactory beanFactory;

	private final LockSource source;

	private final Predicate<String> localDuringOutage;

	private volatile @Nullable ApplicationContext context;

	/**
	 * Creates a detector.
	 * @param beanFactory the beans
	 * @param application supplies what distinguishes the application from others
	 * @param source provides the annotations of the beans
	 * @param localDuringOutage selects the lock names that have {@code on-outage=local}
	 */
	public JobDetector(ConfigurableListableBeanFactory beanFactory, Supplier<String> application, LockSource source,
			Predicate<String> localDuringOutage) {
		this.jobs = new Jobs(application, this::isClosing);
		this.beanFactory = beanFactory;
		this.source = source;
		this.localDuringOutage = localDuringOutage;
	}

	@Override
	public void setApplicationContext(ApplicationContext context) {
		this.context = context;
	}

	// This is already true for the first listener of ContextClosedEvent.
	private boolean isClosing() {
		return this.context instanceof ConfigurableApplicationContext closable && closable.isClosed();
	}

	/**
	 * Returns the jobs that have been found.
	 * @return a snapshot
	 */
	public List<Job> jobs() {
		return this.jobs.all();
	}

	@Override
	public Object postProcessBeforeInitialization(Object bean, String beanName) {
		find(bean, beanName, scheduledLocks(bean))
			.forEach((job) -> this.jobs.add(job, TriggeredCall.withoutProxies(bean)));
		return bean;
	}

	// The product of a FactoryBean and a spy arrive only here.
	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		List<MethodLock> locks = scheduledLocks(bean);
		List<Job> found = find(bean, beanName, locks);
		for (Job job : found) {
			boolean added = this.jobs.add(job, TriggeredCall.withoutProxies(bean));
			if (added && this.jobs.hasStarted() && job.runsOnOneInstance()) {
				throw unmarked(job, "a FactoryBean has created the bean after the startup",
						"Create the bean with a @Bean method.");
			}
		}
		if (!found.isEmpty()) {
			addFirstAdvice(bean, locks);
		}
		return bean;
	}

	private List<MethodLock> scheduledLocks(Object bean) {
		if (bean instanceof ScopedObject) {
			return List.of();
		}
		List<MethodLock> locks = this.source.locksOf(targetClass(bean));
		return locks.stream().filter((lock) -> lock.operation().scheduled()).toList();
	}

	private static Class<?> targetClass(Object bean) {
		return ClassUtils.getUserClass(TriggeredCall.withoutProxies(bean));
	}

	private List<Job> find(Object bean, String beanName, List<MethodLock> locks) {
		if (locks.isEmpty() || !this.source.isEnabled()) {
			return List.of();
		}
		return ScheduledMethod.in(locks, this.beanFactory)
			.filter(ScheduledMethod::needsTriggers)
			.map((method) -> new Job(beanName, targetClass(bean), method,
					method.operations().stream().anyMatch((lock) -> this.localDuringOutage.test(lock.name()))))
			.toList();
	}

	// An advisor bean would not do, because @Async puts itself before all of those.
	private static void addFirstAdvice(Object bean, List<MethodLock> locks) {
		for (Object layer = bean; layer instanceof Advised proxy; layer = AopProxyUtils.getSingletonTarget(layer)) {
			if (!proxy.isFrozen()
					&& List.of(proxy.getAdvisors()).stream().anyMatch(DistributedLockAdvisor.class::isInstance)) {
				NameMatchMethodPointcutAdvisor first = new NameMatchMethodPointcutAdvisor(TriggeredCall.FIRST_ADVICE);
				locks.forEach((lock) -> first.addMethodName(lock.operation().method().getName()));
				proxy.addAdvisor(0, first);
			}
		}
	}

	// This configurer is defined last, so it follows those of the application and of
	// other starters, which may set the scheduler. Injection by type does not see it.
	@Override
	public void afterSingletonsInstantiated() {
		if (isSchedulingEnabled(this.beanFactory)) {
			RootBeanDefinition configurer = new RootBeanDefinition(SchedulingConfigurer.class, () -> this::configure);
			configurer.setAutowireCandidate(false);
			configurer.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
			((BeanDefinitionRegistry) this.beanFactory).registerBeanDefinition(CONFIGURER_BEAN_NAME, configurer);
		}
	}

	private void configure(ScheduledTaskRegistrar registrar) {
		this.jobs.findReplaced(registrar).ifPresent((job) -> {
			throw unmarked(job, "a SchedulingConfigurer has replaced or removed its task",
					"Return the toString() of the original task from the Runnable that wraps it. To disable a cron job,"
							+ " set cron = \"-\".");
		});
		this.jobs.findWithCustomTrigger(registrar.getTriggerTaskList()).ifPresent((job) -> {
			throw unmarked(job, "a SchedulingConfigurer has replaced its trigger", "Use a CronTrigger.");
		});
		this.jobs.add(registrar);
	}

	private static InvalidDistributedLockException unmarked(Job job, String cause, String remedy) {
		return new InvalidDistributedLockException(job.location(),
				cause + ", so every instance would run each trigger.",
				remedy + " If every instance should run the job, set runOn = RunOn.EVERY_INSTANCE.", null);
	}

	// The name of this bean differs between Spring 6 and 7.
	public static boolean isSchedulingEnabled(ListableBeanFactory beans) {
		return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, false, false).length > 0;
	}

}
