package io.distributedlock.datasource;

import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The table of the data sources that the library knows. It contains only names, because
 * the library depends on none of these products.
 */
public enum KnownDataSource {

	/** HikariCP. */
	HIKARI(new Pool("com.zaxxer.hikari.HikariDataSource", "getMaximumPoolSize",
			"getHikariPoolMXBean.getActiveConnections", "getHikariPoolMXBean.getThreadsAwaitingConnection",
			"getConnectionTimeout", "getCatalog", "getSchema", "getConnectionInitSql"), "com.zaxxer.hikari."),

	/** Tomcat's JDBC pool. */
	TOMCAT(new Pool("org.apache.tomcat.jdbc.pool.DataSource", "getMaxActive", "getNumActive", "getWaitCount",
			"getMaxWait", "getDefaultCatalog", "", "getInitSQL"), "org.apache.tomcat.jdbc."),

	/** Druid. */
	DRUID(new Pool("com.alibaba.druid.pool.DruidDataSource", "getMaxActive", "getActiveCount", "getWaitThreadCount",
			"getMaxWait", "getDefaultCatalog", "", "getConnectionInitSqls"), "com.alibaba.druid.pool.Druid",
			"com.alibaba.druid.spring."),

	/** Commons DBCP, and its copy in Tomcat. */
	DBCP(new Pool("org.apache.commons.dbcp2.BasicDataSource", "getMaxTotal", "getNumActive",
			"getConnectionPool.getNumWaiters", "getMaxWaitMillis", "getDefaultCatalog", "getDefaultSchema",
			"getConnectionInitSqls"), "org.apache.commons.dbcp2.", "org.apache.tomcat.dbcp."),

	/** The pool c3p0. */
	C3P0(new Pool("com.mchange.v2.c3p0.ComboPooledDataSource", "getMaxPoolSize", "getNumBusyConnections",
			"getNumThreadsAwaitingCheckoutDefaultUser", "getCheckoutTimeout", "", "", ""), "com.mchange."),

	/** The pools whose counters and settings are not read. */
	OTHER_POOL(Kind.POOL, "com.atomikos.", "io.agroal.", "oracle.ucp."),

	/** The data sources of Spring, of the drivers and of tests that are not pools. */
	UNPOOLED(Kind.UNPOOLED, "org.springframework.jdbc.datasource.DriverManager",
			"org.springframework.jdbc.datasource.SimpleDriver", "org.springframework.jdbc.datasource.embedded.",
			"org.h2.jdbcx.JdbcDataSource", "org.postgresql.ds.PGSimple", "com.mysql.cj.jdbc.MysqlDataSource",
			"org.mariadb.jdbc.MariaDbDataSource", "org.mockito."),

	/**
	 * The proxies of p6spy and datasource-proxy, which call the application's listeners.
	 */
	LISTENING_PROXY(Kind.WRAPPER, "com.p6spy.", "net.ttddyy."),

	/** Spring's proxy that returns the connection of the current transaction. */
	TRANSACTION_AWARE_PROXY(Kind.WRAPPER, "org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy"),

	/** Spring's lazy proxy, which can have a replica for read-only transactions. */
	LAZY_PROXY(Kind.WRAPPER, "org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy"),

	/** The routers of Spring and of dynamic-datasource. */
	ROUTER(Kind.ROUTER, "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
			"com.baomidou.dynamic.datasource.ds.AbstractRoutingDataSource"),

	/** Any other class. */
	UNKNOWN(Kind.UNKNOWN);

	private final Kind kind;

	private final Pool pool;

	private final List<String> prefixes;

	KnownDataSource(Pool pool, String... prefixes) {
		this(Kind.POOL, pool, List.of(prefixes));
	}

	KnownDataSource(Kind kind, String... prefixes) {
		this(kind, Pool.NONE, List.of(prefixes));
	}

	KnownDataSource(Kind kind, Pool pool, List<String> prefixes) {
		this.kind = kind;
		this.pool = pool;
		this.prefixes = prefixes;
	}

	/**
	 * Returns the row of a class. Only a router passes its row on to its subclasses,
	 * because a subclass of any other data source may route.
	 */
	public static KnownDataSource of(Class<?> type) {
		for (KnownDataSource row : values()) {
			if (row.prefixes.stream().anyMatch(type.getName()::startsWith)) {
				return row;
			}
		}
		Class<?> parent = type.getSuperclass();
		return (parent != null && of(parent) == ROUTER) ? ROUTER : UNKNOWN;
	}

	/**
	 * Returns the row that contains the full name of a class. Unlike {@link #of}, this
	 * excludes generated subclasses, whose advice can prepare a connection.
	 */
	public static KnownDataSource ofExactClass(Class<?> type) {
		KnownDataSource row = of(type);
		return (row.prefixes.contains(type.getName()) || row.pool.type().equals(type.getName())) ? row : UNKNOWN;
	}

	/** Returns the pools whose counters are known. */
	public static List<Pool> pools() {
		return Arrays.stream(values()).map(KnownDataSource::pool).filter((pool) -> pool != Pool.NONE).toList();
	}

	/**
	 * Calls a chain of getters, which are separated by dots.
	 * @return the last result, or {@code null} if a getter is unavailable
	 */
	public static @Nullable Object read(@Nullable Object target, String getters) {
		try {
			for (String getter : getters.split("\\.")) {
				target = (target != null) ? target.getClass().getMethod(getter).invoke(target) : null;
			}
			return target;
		}
		catch (ReflectiveOperationException ex) {
			return null;
		}
	}

	public Kind kind() {
		return this.kind;
	}

	public Pool pool() {
		return this.pool;
	}

	/** What a data source does with a request for a connection. */
	public enum Kind {

		/** It lends one of a limited number of connections to one database. */
		POOL,

		/** It opens a new connection. */
		UNPOOLED,

		/** It passes the request to its target. */
		WRAPPER,

		/** It selects a database for each request. */
		ROUTER,

		/** It may do any of these. */
		UNKNOWN

	}

	/**
	 * The getters of a pool. A getter is empty if the pool has no such value.
	 *
	 * @param type the class of the pool
	 * @param size the maximum number of connections
	 * @param active the number of borrowed connections
	 * @param waiting the number of waiting threads
	 * @param timeout the longest wait, in milliseconds
	 * @param catalog the catalog of its connections
	 * @param schema the schema of its connections
	 * @param initSql the initial statements of its connections
	 */
	public record Pool(String type, String size, String active, String waiting, String timeout, String catalog,
			String schema, String initSql) {

		/** The getters of an unknown pool. */
		public static final Pool NONE = new Pool("", "", "", "", "", "", "", "");

		/** Returns a value, or -1 if the pool does not provide it. */
		public static long count(@Nullable Object pool, String getters) {
			return (read(pool, getters) instanceof Number value) ? value.longValue() : -1;
		}

		/** Returns whether all connections are in use, or the counters are unknown. */
		public boolean isFull(@Nullable Object pool) {
			// A connection is not active while HikariCP passes it to a waiting thread.
			boolean awaited = this == HIKARI.pool && count(pool, this.waiting) > 0;
			return count(pool, awaited ? "getHikariPoolMXBean.getTotalConnections" : this.active) >= count(pool,
					this.size);
		}

	}

}
