package io.distributedlock.boot.autoconfigure.transaction;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spring.LockTransactionGuard;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.HierarchicalBeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;

/**
 * Guards the transaction managers of parent contexts that have no guard of their own,
 * while this context lives. No post-processor of it sees them.
 */
public final class InheritedTransactionManagers implements SmartInitializingSingleton, DisposableBean {

	private final LockTransactionGuard guard;

	private final HierarchicalBeanFactory beanFactory;

	private final List<Listeners> added = new ArrayList<>();

	public InheritedTransactionManagers(LockTransactionGuard guard, HierarchicalBeanFactory beanFactory) {
		this.guard = guard;
		this.beanFactory = beanFactory;
	}

	@Override
	public void afterSingletonsInstantiated() {
		if (this.beanFactory.getParentBeanFactory() instanceof ListableBeanFactory parent) {
			BeanFactoryUtils.beansOfTypeIncludingAncestors(parent, PlatformTransactionManager.class, false, false)
				.forEach(this::guard);
		}
	}

	private void guard(String name, PlatformTransactionManager manager) {
		if (!(manager instanceof ConfigurableTransactionManager configurable)) {
			if (!GuardedManagers.isAdvised(manager, this.guard)) {
				GuardedManagers.warn("'" + name + "' of a parent context", manager);
			}
		}
		else {
			this.added
				.add(new Listeners(configurable, GuardedManagers.listen(configurable, this.guard, this.beanFactory)));
		}
	}

	@Override
	public void destroy() {
		for (Listeners each : this.added) {
			List<TransactionExecutionListener> listeners = new ArrayList<>(
					each.manager().getTransactionExecutionListeners());
			if (listeners.removeAll(each.listeners())) {
				each.manager().setTransactionExecutionListeners(listeners);
			}
		}
	}

	private record Listeners(ConfigurableTransactionManager manager, List<TransactionExecutionListener> listeners) {
	}

}
