package io.distributedlock.spring.leader;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Warns if Spring has started beans that only the leader may be meant to start. The
 * election cannot stop them, because it does not know which beans its callbacks control.
 *
 * @param context the context of the election
 * @param beanName the bean name of the election
 * @param election the election
 */
record StartedWorkCheck(ConfigurableApplicationContext context, String beanName,
		LeaderElection election) implements ApplicationListener<ApplicationContextEvent> {

	@Override
	public void onApplicationEvent(ApplicationContextEvent event) {
		boolean restarted = event instanceof ContextStartedEvent;
		if (event.getApplicationContext() != this.context || !(restarted || event instanceof ContextRefreshedEvent)) {
			return;
		}
		ConfigurableListableBeanFactory beans = this.context.getBeanFactory();
		List<String> dependencies = List.of(beans.getDependenciesForBean(this.beanName));
		List<String> started = Stream.of(beans.getSingletonNames())
			.filter((name) -> (dependencies.contains(name) && isStartedBySpring(beans.getSingleton(name)))
					|| (restarted && hasStartedContainer(beans.getSingleton(name))))
			.toList();
		if (!started.isEmpty()) {
			LoggerFactory.getLogger(LeaderElection.class)
				.warn("Spring has started {} regardless of the election '{}', so this work also runs on followers."
						+ " If only the leader may run it, use a bean that does not implement Lifecycle."
						+ " Create a listener container in the start callback instead of registering it with"
						+ " autoStartup=false, as the recipe 'Leader election' shows.", started, this.election.name());
		}
	}

	private boolean isStartedBySpring(@Nullable Object bean) {
		if (bean instanceof SmartLifecycle smart) {
			return smart.isRunning() && !smart.isAutoStartup() && !this.election.isLeader();
		}
		// Spring's own plain Lifecycle beans are resources, such as a connection factory.
		return bean instanceof Lifecycle plain && plain.isRunning()
				&& !bean.getClass().getName().startsWith("org.springframework.");
	}

	// The registries for JMS, RabbitMQ and Kafka have no common interface.
	private static boolean hasStartedContainer(@Nullable Object bean) {
		Method method = (bean instanceof SmartLifecycle && bean.getClass().getName().endsWith("EndpointRegistry"))
				? ClassUtils.getMethodIfAvailable(bean.getClass(), "getListenerContainers") : null;
		return method != null && ReflectionUtils.invokeMethod(method, bean) instanceof Collection<?> containers
				&& containers.stream()
					.anyMatch((each) -> each instanceof SmartLifecycle smart && smart.isRunning()
							&& !smart.isAutoStartup());
	}

}
