package io.distributedlock.store.jdbc.mariadb;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.shardingsphere.driver.api.yaml.YamlShardingSphereDataSourceFactory;

/**
 * The pools that applications use, each with {@link #SIZE} connections.
 */
enum Pool {

	HIKARI, HIKARI_WITHOUT_AUTO_COMMIT, DRUID, TOMCAT, DBCP2, C3P0, AGROAL, SHARDING_SPHERE;

	static final int SIZE = 3;

	DataSource open(String url, String initSql) throws Exception {
		return open(url, initSql, SIZE);
	}

	DataSource open(String url, String initSql, int size) throws Exception {
		return switch (this) {
			case HIKARI -> hikari(url, size, initSql, true);
			case HIKARI_WITHOUT_AUTO_COMMIT -> hikari(url, size, initSql, false);
			case DRUID -> druid(url, size, initSql);
			case TOMCAT -> tomcat(url, size, initSql);
			case DBCP2 -> dbcp2(url, size, initSql);
			case C3P0 -> c3p0(url, size);
			case AGROAL -> agroal(url, size, initSql);
			case SHARDING_SPHERE -> shardingSphere(List.of(url), initSql, "");
		};
	}

	private static DataSource hikari(String url, int size, String initSql, boolean autoCommit) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		pool.setMaximumPoolSize(size);
		pool.setConnectionInitSql(initSql);
		pool.setAutoCommit(autoCommit);
		// Commits the setting, which PostgreSQL would otherwise roll back.
		pool.setIsolateInternalQueries(url.contains("postgresql"));
		return pool;
	}

	private static DataSource druid(String url, int size, String initSql) throws SQLException {
		DruidDataSource pool = new DruidDataSource();
		pool.setUrl(url);
		pool.setMaxActive(size);
		pool.setMaxWait(30_000);
		pool.setConnectionInitSqls(List.of(initSql));
		pool.setValidationQuery("SELECT 1");
		pool.setFilters("stat");
		return pool;
	}

	private static DataSource tomcat(String url, int size, String initSql) throws SQLException {
		org.apache.tomcat.jdbc.pool.DataSource pool = new org.apache.tomcat.jdbc.pool.DataSource();
		pool.setUrl(url);
		pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
		pool.setInitialSize(1);
		pool.setMinIdle(1);
		pool.setMaxIdle(size);
		pool.setMaxActive(size);
		pool.setInitSQL(initSql);
		// The settings of Spring Boot.
		pool.setTestOnBorrow(true);
		pool.setValidationQuery("SELECT 1");
		return pool;
	}

	private static DataSource dbcp2(String url, int size, String initSql) {
		BasicDataSource pool = new BasicDataSource();
		pool.setUrl(url);
		pool.setMaxTotal(size);
		pool.setMaxWait(Duration.ofSeconds(30));
		pool.setConnectionInitSqls(List.of(initSql));
		return pool;
	}

	/** This pool has no setting for an initial statement. */
	private static DataSource c3p0(String url, int size) {
		ComboPooledDataSource pool = new ComboPooledDataSource();
		pool.setJdbcUrl(url);
		pool.setMaxPoolSize(size);
		pool.setCheckoutTimeout(30_000);
		return pool;
	}

	/** With its defaults, this pool never checks a connection. */
	private static DataSource agroal(String url, int size, String initSql) throws SQLException {
		return AgroalDataSource
			.from(new AgroalDataSourceConfigurationSupplier().connectionPoolConfiguration((pool) -> pool.maxSize(size)
				.acquisitionTimeout(Duration.ofSeconds(30))
				.connectionFactoryConfiguration((factory) -> factory.jdbcUrl(url).initialSql(initSql))));
	}

	/** The data sources are named ds0, ds1 and so on. */
	static DataSource shardingSphere(List<String> urls, String initSql, String rules) throws Exception {
		StringBuilder yaml = new StringBuilder("databaseName: logic_db\ndataSources:\n");
		for (int i = 0; i < urls.size(); i++) {
			yaml.append("""
					  ds%d:
					    dataSourceClassName: com.zaxxer.hikari.HikariDataSource
					    jdbcUrl: "%s"
					    username: root
					    connectionInitSql: "%s"
					    maximumPoolSize: %d
					""".formatted(i, urls.get(i), initSql, SIZE));
		}
		yaml.append("rules:\n- !SINGLE\n  tables: ['*.*']\n").append(rules);
		return YamlShardingSphereDataSourceFactory.createDataSource(yaml.toString().getBytes(StandardCharsets.UTF_8));
	}

	static void close(DataSource source) throws Exception {
		if (source instanceof org.apache.tomcat.jdbc.pool.DataSource tomcat) {
			tomcat.close(true);
		}
		else {
			((AutoCloseable) source).close();
		}
	}

	/** Returns the first value of the result, or an empty string. */
	static String run(Connection connection, String sql) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			ResultSet result = statement.execute(sql) ? statement.getResultSet() : null;
			return (result != null && result.next()) ? result.getString(1) : "";
		}
	}

}
