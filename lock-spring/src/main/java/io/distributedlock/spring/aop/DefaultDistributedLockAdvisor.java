package io.distributedlock.spring.aop;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLockAdvisor;
import io.distributedlock.spring.async.MethodThreads;
import io.distributedlock.spring.job.JobLifecycle;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.spring.transaction.TransactionRule;
import org.aopalliance.aop.Advice;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.Pointcut;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.core.task.TaskDecorator;
import org.springframework.util.StringValueResolver;
import org.springframework.util.function.SingletonSupplier;

/**
 * Applies {@link DistributedLock @DistributedLock} to beans. Its bean definition needs
 * the role
 * {@link org.springframework.beans.factory.config.BeanDefinition#ROLE_INFRASTRUCTURE} to
 * be seen by Spring's proxy creator.
 * <p>
 * Spring makes advisors with the first bean that it proxies. So this one asks for the
 * {@link LockTemplate} not before the first call, and for its settings not before the
 * first annotated method.
 */
public final class DefaultDistributedLockAdvisor implements DistributedLockAdvisor, BeanFactoryAware {

	private final LockOperationSource source;

	private final DistributedLockPointcut pointcut;

	private final Advice advice;

	private final BooleanSupplier enabled;

	private volatile @Nullable BeanFactory beanFactory;

	/**
	 * Makes an advisor that says on which threads methods that return a future run. They
	 * are threads of their own; idle ones end.
	 * @param locks gives what takes the locks, asked once
	 * @param settings gives the settings, asked once
	 * @param placeholders resolves placeholders in annotations
	 * @param virtualThreads tells whether those threads are virtual, asked once
	 * @param decorators gives what is wrapped around such a method and what follows it,
	 * to take along the context of its caller, on whose thread it is called; the first is
	 * outermost; asked once
	 */
	public DefaultDistributedLockAdvisor(Supplier<LockTemplate> locks, Supplier<AspectSettings> settings,
			StringValueResolver placeholders, BooleanSupplier virtualThreads,
			Supplier<List<TaskDecorator>> decorators) {
		Supplier<AspectSettings> settingsOnce = SingletonSupplier.of(settings);
		this.source = new LockOperationSource(
				new LockOperationParser(settingsOnce, placeholders, () -> this.beanFactory));
		this.pointcut = new DistributedLockPointcut(this.source);
		Supplier<LockTemplate> locksOnce = SingletonSupplier.of(locks);
		Supplier<MethodThreads> threads = SingletonSupplier
			.of(() -> new MethodThreads(virtualThreads.getAsBoolean(), decorators.get()));
		this.enabled = () -> settingsOnce.get().enabled();
		Supplier<TransactionRule> transactions = SingletonSupplier.of(() -> transactionRule(settingsOnce.get()));
		this.advice = new DistributedLockInterceptor(this.source, locksOnce, settingsOnce,
				new AsynchronousCalls(locksOnce, threads, transactions), transactions,
				() -> JobLifecycle.isStopped(this.beanFactory));
	}

	private TransactionRule transactionRule(AspectSettings settings) {
		return TransactionRule.create(settings.onActiveTransaction() == OnActiveTransaction.REJECT,
				settings.forgetEarlierReads(), this.beanFactory);
	}

	@Override
	public void setBeanFactory(BeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	/**
	 * Returns the annotated methods that are known by now, without checking anything.
	 * @return their locks
	 */
	public List<LockOperation> declaredLocks() {
		return this.source.all()
			.stream()
			.flatMap((locked) -> locked.locks().stream())
			.map(MethodLock::operation)
			.toList();
	}

	public boolean isEnabled() {
		return this.enabled.getAsBoolean();
	}

	public LockOperationSource source() {
		return this.source;
	}

	/**
	 * Leaves invalid annotations to the startup audit, instead of failing the creation of
	 * the first bean that has one.
	 */
	public void deferErrors() {
		this.pointcut.setDeferErrors(true);
	}

	@Override
	public Pointcut getPointcut() {
		return this.pointcut;
	}

	@Override
	public Advice getAdvice() {
		return this.advice;
	}

}
