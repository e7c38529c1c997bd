package io.distributedlock.application.routing;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

import javax.sql.DataSource;

import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The kinds of data sources.
 */
enum Source {

	PLAIN, WRAPPED, LAZY, READ_ONLY_FLAG, READ_ONLY_DATA_SOURCE, KEY, LAZY_KEY, CUSTOM_KEY;

	boolean hasKey() {
		return name().endsWith("KEY");
	}

	DataSource create(Map<Database, ? extends DataSource> pools, Supplier<Database> key) {
		DataSource pool = pools.get(Database.DEFAULT);
		return switch (this) {
			case PLAIN -> pool;
			case WRAPPED -> new DelegatingDataSource(pool);
			case LAZY -> new LazyConnectionDataSourceProxy(pool);
			case READ_ONLY_FLAG ->
				LAZY_KEY.create(pools, () -> TransactionSynchronizationManager.isCurrentTransactionReadOnly()
						? Database.REPLICA : Database.DEFAULT);
			case READ_ONLY_DATA_SOURCE -> {
				LazyConnectionDataSourceProxy proxy = new LazyConnectionDataSourceProxy(pool);
				proxy.setReadOnlyDataSource(pools.get(Database.REPLICA));
				yield proxy;
			}
			case KEY -> router(pools, key);
			case LAZY_KEY -> new LazyConnectionDataSourceProxy(router(pools, key));
			case CUSTOM_KEY -> new AbstractDataSource() {
				@Override
				public Connection getConnection() throws SQLException {
					return pools.get(key.get()).getConnection();
				}

				@Override
				public Connection getConnection(String user, String password) throws SQLException {
					return getConnection();
				}
			};
		};
	}

	private static DataSource router(Map<Database, ? extends DataSource> pools, Supplier<Database> key) {
		AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
			@Override
			protected Object determineCurrentLookupKey() {
				return key.get();
			}
		};
		router.setTargetDataSources(new HashMap<>(pools));
		router.afterPropertiesSet();
		return router;
	}

}
