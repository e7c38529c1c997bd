package io.distributedlock.store.jdbc.database;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import javax.sql.DataSource;

/**
 * The settings with which a pool can select a schema for a new connection. Without
 * auto-commit, PostgreSQL undoes them in the first rollback (rule D23).
 *
 * @param settings the schema and the initial statements of the pool
 */
public record PoolSchema(String settings) {

	private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";

	private static final List<Setting> SETTINGS = List.of(new Setting(HIKARI, "getSchema"),
			new Setting(HIKARI, "getConnectionInitSql"),
			new Setting("com.alibaba.druid.pool.DruidDataSource", "getConnectionInitSqls"),
			new Setting("org.apache.tomcat.jdbc.pool.DataSource", "getInitSQL"),
			new Setting("org.apache.commons.dbcp2.BasicDataSource", "getConnectionInitSqls"),
			new Setting("io.agroal.api.AgroalDataSource", "getConfiguration", "connectionPoolConfiguration",
					"connectionFactoryConfiguration", "initialSql"));

	/** A routine of the application can select any schema without naming it. */
	private static final Pattern ROUTINE = Pattern
		.compile("(?i)\\b(select|call)\\s+(?!(pg_catalog\\.)?(set_config|now|version)\\b)[\\w.\"]+\\s*\\(");

	public static PoolSchema of(DataSource source) {
		return new PoolSchema(SETTINGS.stream()
			.map((setting) -> Wrappers.get(Wrappers.unwrap(source, setting.pool()), setting.getters()))
			.filter(Objects::nonNull)
			.map(String::valueOf)
			.collect(Collectors.joining(" ")));
	}

	/**
	 * Returns whether the settings name a schema, or call a routine that may select it.
	 */
	public boolean selects(String schema) {
		Pattern name = Pattern.compile("(?iU)(?<!\\w)" + Pattern.quote(schema) + "(?!\\w)");
		return name.matcher(this.settings).find() || ROUTINE.matcher(this.settings).find();
	}

	private record Setting(String pool, String... getters) {
	}

}
