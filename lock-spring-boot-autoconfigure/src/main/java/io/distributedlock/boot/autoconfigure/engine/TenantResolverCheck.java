package io.distributedlock.boot.autoconfigure.engine;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.spring.aop.TestDoubles;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Fails the startup of an application that declares a {@link LockTenantResolver} and a
 * custom {@link LockTemplate} that ignores it, because its tenants would share all locks.
 *
 * @param beanFactory the bean factory
 */
public record TenantResolverCheck(ConfigurableListableBeanFactory beanFactory) implements StartupCheck {

	@Override
	public Stream<Finding> check(Application application) {
		// Nothing is checked unless a template exists. The auto-configured one is lazy,
		// since it requires a store.
		List<LockTemplate> templates = Stream.of(this.beanFactory.getBeanNamesForType(LockTemplate.class, false, false))
			.filter(this.beanFactory::containsSingleton)
			.map((name) -> this.beanFactory.getBean(name, LockTemplate.class))
			.toList();
		if (templates.isEmpty()) {
			return Stream.empty();
		}
		// Without a unique candidate, each injection point selects its own template.
		LockTemplate injected = this.beanFactory.getBeanProvider(LockTemplate.class).getIfUnique();
		List<LockTemplate> candidates = (injected != null) ? List.of(injected) : templates;
		if (candidates.stream().allMatch((locks) -> !TestDoubles.isMock(locks) && locks.tenantResolver() == null)) {
			return Stream.of(Finding.setup("LockTenantResolver",
					"The application declares a LockTenantResolver, but its LockTemplate bean"
							+ " does not use it, so all tenants would share their locks.",
					"Pass the resolver to"
							+ " LockEngine.builder().tenantResolver(...). If the bean delegates to another LockTemplate,"
							+ " delegate tenantResolver() as well."));
		}
		return Stream.empty();
	}

}
