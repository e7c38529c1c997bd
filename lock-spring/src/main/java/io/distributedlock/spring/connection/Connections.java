package io.distributedlock.spring.connection;

import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.DelegatingDataSource;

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
		if (dataSource == null) {
			return false;
		}
		KnownDataSource known = KnownDataSource.of(dataSource.getClass());
		return switch (known.kind()) {
			case POOL -> true;
			case WRAPPER ->
				(mayBeLazy || known != KnownDataSource.LAZY_PROXY) && isSingle(targetOf(dataSource), mayBeLazy);
			case UNPOOLED, ROUTER, UNKNOWN -> false;
		};
	}

	private static @Nullable DataSource targetOf(DataSource wrapper) {
		if (wrapper instanceof DelegatingDataSource proxy) {
			return proxy.getTargetDataSource();
		}
		try {
			DataSource target = wrapper.unwrap(DataSource.class);
			// Since version 1.10, datasource-proxy returns itself.
			return (target != wrapper) ? target : (DataSource) KnownDataSource.read(wrapper, "getDataSource");
		}
		catch (SQLException | UnsupportedOperationException ex) {
			return null;
		}
	}

}
