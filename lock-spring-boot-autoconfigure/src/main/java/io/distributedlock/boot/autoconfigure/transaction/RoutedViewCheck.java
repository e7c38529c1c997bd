package io.distributedlock.boot.autoconfigure.transaction;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import io.distributedlock.spring.transaction.PrivateField;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Fails the startup of an application that uses open-in-view with a routing data source,
 * unless it has chosen whether a request keeps its connection at a lock. That choice
 * decides which database a locked method writes to.
 */
public final class RoutedViewCheck implements StartupCheck {

	private static final String PROPERTY = "distributed-lock.transaction.release-idle-connection";

	private static final String DESCRIPTION = "The application uses open-in-view with a routing data source. A request"
			+ " keeps the connection of its first statement, so a locked method can write to that database instead"
			+ " of the one that its routing key selects.";

	private static final String ACTION = "Set spring.jpa.open-in-view=false, and remove any"
			+ " OpenEntityManagerInViewFilter. Alternatively, set " + PROPERTY + " to false if each request uses one"
			+ " database, or to true if the routing key must select a new connection at each lock and requests set"
			+ " no tenant or other state on their connection.";

	private static final String FACTORY = "org.springframework.orm.jpa.AbstractEntityManagerFactoryBean";

	private static final String VIEW = "org.springframework.orm.jpa.support.OpenEntityManagerInView";

	private static final int MAX_WRAPPERS = 10;

	private final ConfigurableListableBeanFactory beans;

	private final Environment environment;

	private final @Nullable Class<?> factoryType;

	public RoutedViewCheck(ConfigurableListableBeanFactory beans, Environment environment) {
		this.beans = beans;
		this.environment = environment;
		this.factoryType = find(FACTORY);
	}

	@Override
	public Stream<Finding> check(Application application) {
		boolean routed = this.factoryType != null && isUndecided() && hasOpenInView()
				&& this.beans.getBeansOfType(this.factoryType, false, false)
					.values()
					.stream()
					.anyMatch(RoutedViewCheck::keepsRoutedConnections);
		return routed ? Stream.of(Finding.setup("spring.jpa.open-in-view", DESCRIPTION, ACTION)) : Stream.empty();
	}

	private static boolean keepsRoutedConnections(Object bean) {
		return read(bean, "getDataSource") instanceof DataSource source && routes(source, MAX_WRAPPERS)
				&& keepsConnections(bean);
	}

	// This module does not depend on Spring's JPA support.
	private static @Nullable Object read(Object factory, String getter) {
		Method method = ClassUtils.getMethodIfAvailable(factory.getClass(), getter);
		return (method != null) ? ReflectionUtils.invokeMethod(method, factory) : null;
	}

	private boolean isUndecided() {
		Binder binder = Binder.get(this.environment);
		return binder.bind("distributed-lock.enabled", Boolean.class).orElse(true)
				&& binder.bind(PROPERTY, String.class).orElse("").isBlank();
	}

	private static boolean keepsConnections(Object factory) {
		return !(read(factory, "getJpaPropertyMap") instanceof Map<?, ?> properties
				&& String.valueOf(properties.get("hibernate.connection.handling_mode")).matches("(?i).*RELEASE.*"));
	}

	private boolean hasOpenInView() {
		Class<?> interceptor = find(VIEW + "Interceptor");
		Class<?> filter = find(VIEW + "Filter");
		Class<?> registration = find("org.springframework.boot.web.servlet.FilterRegistrationBean");
		return interceptor != null && hasBean(ResolvableType.forClass(interceptor))
				|| filter != null && (hasBean(ResolvableType.forClass(filter))
						|| registration != null && hasBean(ResolvableType.forClassWithGenerics(registration, filter)));
	}

	private boolean hasBean(ResolvableType type) {
		return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans, type, true, false).length > 0;
	}

	private @Nullable Class<?> find(String type) {
		ClassLoader loader = this.beans.getBeanClassLoader();
		return ClassUtils.isPresent(type, loader) ? ClassUtils.resolveClassName(type, loader) : null;
	}

	private static boolean routes(@Nullable DataSource source, int wrappers) {
		if (source == null || wrappers == 0) {
			return false;
		}
		if (KnownDataSource.of(source.getClass()) == KnownDataSource.ROUTER) {
			return true;
		}
		if (source instanceof DelegatingDataSource wrapper) {
			return hasReplica(wrapper) || routes(wrapper.getTargetDataSource(), wrappers - 1);
		}
		try {
			return source.isWrapperFor(AbstractRoutingDataSource.class);
		}
		catch (SQLException | RuntimeException ex) {
			return false;
		}
	}

	private static boolean hasReplica(DelegatingDataSource wrapper) {
		return PrivateField.READ_ONLY_DATA_SOURCE.readIfInstance(wrapper) != null;
	}

}
