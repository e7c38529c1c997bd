package io.distributedlock.boot.autoconfigure.metrics;

import java.util.List;

import io.distributedlock.boot.autoconfigure.adapter.AdapterLockName;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Registers the meters of the lock names that are known at startup. Prometheus only
 * computes an increase for a counter that it has scraped before the event.
 */
final class KnownLockNames implements ApplicationListener<ContextRefreshedEvent> {

	private final ObjectProvider<LockMetrics> metrics;

	private final DistributedLockProperties properties;

	KnownLockNames(ObjectProvider<LockMetrics> metrics, DistributedLockProperties properties) {
		this.metrics = metrics;
		this.properties = properties;
	}

	// Child contexts also send this event, and may declare further locks.
	@Override
	public void onApplicationEvent(ContextRefreshedEvent event) {
		ApplicationContext context = event.getApplicationContext();
		List<LockOperation> declared = context.getBeanProvider(DefaultDistributedLockAdvisor.class)
			.stream()
			.flatMap((advisor) -> advisor.declaredLocks().stream())
			.toList();
		declared.forEach((lock) -> register(lock.name(), lock.settings().store()));
		// Other libraries bring Spring Integration along without using its lock registry.
		boolean registryInjected = context instanceof ConfigurableApplicationContext configurable
				&& configurable.getBeanFactory().getDependentBeans("distributedLockRegistry").length > 0;
		context.getBeansOfType(AdapterLockName.class).forEach((bean, name) -> {
			if (registryInjected || !bean.equals("integrationLockName")) {
				register(name.value());
			}
		});
		this.properties.locks()
			.keySet()
			.stream()
			.filter((entry) -> declared.stream().noneMatch((lock) -> LockNames.matches(lock.name(), entry)))
			.sorted()
			.forEach(this::register);
	}

	private void register(String name) {
		register(name, this.properties.entryFor(name).map(DistributedLockProperties.Lock::store).orElse(null));
	}

	private void register(String name, @Nullable String store) {
		this.metrics.forEach((each) -> each.registerInAdvance(name, store));
	}

}
