package io.distributedlock.boot.autoconfigure.transaction;

import io.distributedlock.spring.LockTransactionGuard;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Puts the guard into every transaction manager. Spring Boot hands listeners only to
 * those that it makes itself, and an application's own would commit unguarded. One that
 * takes no listeners, or is hidden in a {@link TransactionTemplate}, is guarded as well.
 */
public final class TransactionGuardPostProcessor implements BeanPostProcessor {

	private final ObjectProvider<LockTransactionGuard> guard;

	private final ConfigurableListableBeanFactory beans;

	public TransactionGuardPostProcessor(ObjectProvider<LockTransactionGuard> guard,
			ConfigurableListableBeanFactory beans) {
		this.guard = guard;
		this.beans = beans;
	}

	@Override
	public Object postProcessBeforeInitialization(Object bean, String beanName) {
		if (bean instanceof ConfigurableTransactionManager manager) {
			GuardedManagers.listen(manager, this.guard.getObject(), this.beans);
		}
		return bean;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String beanName) {
		if (bean instanceof ConfigurableTransactionManager manager) {
			// What a factory bean makes has only this call.
			GuardedManagers.listen(manager, this.guard.getObject(), this.beans);
		}
		else if (bean instanceof PlatformTransactionManager manager) {
			return GuardedManagers.advise(manager, this.guard.getObject(), "'" + beanName + "'",
					isDeclaredByInterface(beanName), this.beans.getBeanClassLoader());
		}
		if (bean instanceof TransactionTemplate template) {
			guardManagerOf(template, beanName);
		}
		return bean;
	}

	// It may have been made by hand; a bean is guarded already.
	private void guardManagerOf(TransactionTemplate template, String beanName) {
		PlatformTransactionManager manager = template.getTransactionManager();
		if (manager instanceof ConfigurableTransactionManager configurable) {
			GuardedManagers.listen(configurable, this.guard.getObject(), this.beans);
		}
		else if (manager != null) {
			template.setTransactionManager(GuardedManagers.advise(manager, this.guard.getObject(),
					"of '" + beanName + "'", true, this.beans.getBeanClassLoader()));
		}
	}

	// Then nobody can ask for it by its class.
	private boolean isDeclaredByInterface(String beanName) {
		return this.beans.containsBeanDefinition(beanName)
				&& this.beans.getMergedBeanDefinition(beanName) instanceof RootBeanDefinition definition
				&& definition.getResolvedFactoryMethod() != null
				&& definition.getResolvedFactoryMethod().getReturnType().isInterface();
	}

}
