package io.distributedlock.boot.autoconfigure.transaction;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

import io.distributedlock.spring.LockTransactionGuard;
import io.distributedlock.spring.transaction.ConnectionSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceTransactionManager;

/**
 * Two ways to guard a transaction manager: as its listener, or as advice around it.
 */
final class GuardedManagers {

	private static final Logger logger = LoggerFactory.getLogger(GuardedManagers.class);

	private GuardedManagers() {
	}

	/**
	 * Adds the guard and a {@link ConnectionSupplier} as listeners, unless they are
	 * present.
	 * @return the added listeners
	 */
	static List<TransactionExecutionListener> listen(ConfigurableTransactionManager manager, LockTransactionGuard guard,
			BeanFactory beans) {
		Collection<TransactionExecutionListener> present = manager.getTransactionExecutionListeners();
		List<TransactionExecutionListener> added = new ArrayList<>();
		if (present.stream().noneMatch(LockTransactionGuard.class::isInstance)) {
			added.add(guard);
		}
		if (manager instanceof ResourceTransactionManager resources
				&& present.stream().noneMatch(ConnectionSupplier.class::isInstance)) {
			added.add(new ConnectionSupplier(resources, beans));
		}
		if (!added.isEmpty()) {
			// A copy, since what the application has set may be unmodifiable.
			List<TransactionExecutionListener> listeners = new ArrayList<>(present);
			listeners.addAll(added);
			manager.setTransactionExecutionListeners(listeners);
		}
		return added;
	}

	/**
	 * Puts the guard around a transaction manager that takes no listeners.
	 * @param name how the manager is called in a warning
	 * @param byInterface whether all that use it know it by its interfaces only
	 * @return the guarded manager; or the same one, after a warning, if it cannot be
	 * guarded
	 */
	static PlatformTransactionManager advise(PlatformTransactionManager manager, LockTransactionGuard guard,
			String name, boolean byInterface, @Nullable ClassLoader classLoader) {
		if (isAdvised(manager, guard)) {
			return manager;
		}
		if (manager instanceof Advised advised && !advised.isFrozen()) {
			advised.addAdvice(0, guard.advice());
			return manager;
		}
		boolean byClass = !Modifier.isFinal(manager.getClass().getModifiers());
		if (byClass || byInterface) {
			try {
				ProxyFactory factory = new ProxyFactory(manager);
				factory.setProxyTargetClass(byClass);
				factory.addAdvice(guard.advice());
				return (PlatformTransactionManager) factory.getProxy(classLoader);
			}
			catch (RuntimeException ex) {
				logger.debug("Failed to create a proxy for transaction manager {}", name, ex);
			}
		}
		warn(name, manager);
		return manager;
	}

	static boolean isAdvised(PlatformTransactionManager manager, LockTransactionGuard guard) {
		return manager instanceof Advised advised
				&& Arrays.stream(advised.getAdvisors()).anyMatch((advisor) -> advisor.getAdvice() == guard.advice());
	}

	static void warn(String name, PlatformTransactionManager manager) {
		logger.warn("Transaction manager {} ({}) does not support the lock check before a commit."
				+ " A transaction can commit although its lock is known to be lost, unless the manager only"
				+ " delegates to another bean. Declare its delegate as a bean of this context, implement"
				+ " ConfigurableTransactionManager and call the listeners, or"
				+ " remove the final modifier from its class.", name, manager.getClass().getName());
	}

}
