package io.distributedlock.spring.connection;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * Recognizes pools and proxies. This class can be loaded without Hibernate.
 */
public final class Connections {

	private Connections() {
	}

	/**
	 * Returns whether the connection is not a placeholder of
	 * {@code LazyConnectionDataSourceProxy}. Unwrapping one would fetch its connection,
	 * and a routing data source would choose the database too early. Only
	 * {@code toString()} reveals that state.
	 */
	public static boolean isFetched(Connection connection) {
		return !connection.toString().contains("Lazy Connection proxy");
	}

	/**
	 * Returns whether the data source is a known pool, possibly behind known wrappers.
	 * Any other class, including a subclass in the application, may route.
	 * @param mayBeLazy whether to accept a lazy proxy, which can have a replica
	 */
	public static boolean isSingle(@Nullable DataSource dataSource, boolean mayBeLazy) {
		Class<?> type = (dataSource != null) ? dataSource.getClass() : Void.class;
		if (dataSource instanceof DelegatingDataSource proxy && (type == TransactionAwareDataSourceProxy.class
				|| mayBeLazy && type == LazyConnectionDataSourceProxy.class)) {
			return isSingle(proxy.getTargetDataSource(), mayBeLazy);
		}
		if (dataSource != null && Stream.of("com.p6spy.", "net.ttddyy.").anyMatch(type.getName()::startsWith)) {
			try {
				DataSource target = dataSource.unwrap(DataSource.class);
				// Since version 1.10, datasource-proxy returns itself.
				return isSingle((target != dataSource) ? target
						: (DataSource) type.getMethod("getDataSource").invoke(dataSource), mayBeLazy);
			}
			catch (SQLException | ReflectiveOperationException | UnsupportedOperationException ex) {
				return false;
			}
		}
		return Stream
			.of("com.zaxxer.hikari.", "com.alibaba.druid.pool.Druid", "com.alibaba.druid.spring.", "com.atomikos.",
					"com.mchange.", "io.agroal.", "oracle.ucp.", "org.apache.commons.dbcp2.", "org.apache.tomcat.")
			.anyMatch(type.getName()::startsWith);
	}

}
