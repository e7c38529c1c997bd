package io.distributedlock.boot.autoconfigure;

import javax.sql.DataSource;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.spelling.LockValues;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Tells why there is no store in an application that has a database: beside R2DBC, Spring
 * Boot makes no {@link DataSource}, whatever {@code spring.datasource.*} says.
 */
final class MissingDataSource {

	private static final String STORE = "io.distributedlock.store.jdbc.JdbcLockStore";

	private static final String R2DBC = "io.r2dbc.spi.ConnectionFactory";

	private MissingDataSource() {
	}

	/**
	 * Looks whether that is the reason.
	 * @param beans those of an application without a store
	 * @param environment its properties
	 * @throws LockStoreSetupException if it is
	 */
	static void tell(ConfigurableListableBeanFactory beans, Environment environment) {
		ClassLoader loader = beans.getBeanClassLoader();
		String store = environment.getProperty("distributed-lock.store", "jdbc").trim();
		if ((store.isEmpty() || store.equalsIgnoreCase("jdbc"))
				&& LockValues.readSwitch(environment, "jdbc.enabled").orElse(true)
				&& ClassUtils.isPresent(STORE, loader) && ClassUtils.isPresent(R2DBC, loader)
				&& has(beans, ClassUtils.resolveClassName(R2DBC, loader)) && !has(beans, DataSource.class)) {
			throw new LockStoreSetupException(
					"The JDBC lock store requires a DataSource, but none exists."
							+ " Spring Boot does not create a DataSource when an R2DBC"
							+ " ConnectionFactory is present, even if spring.datasource.url is set.",
					"""
							Add the JDBC driver of your database to the classpath, and declare a DataSource for locks:

							    @Bean(defaultCandidate = false)
							    @LockDataSource
							    DataSource lockDataSource() {
							        return DataSourceBuilder.create().url("jdbc:...").username("...").password("...").build();
							    }""");
		}
	}

	private static boolean has(ConfigurableListableBeanFactory beans, Class<?> type) {
		return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length > 0;
	}

}
