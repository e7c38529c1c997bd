package io.distributedlock.store.jdbc.database;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.datasource.KnownDataSource.Pool;

/**
 * Decides whether a pool may select a schema for a new connection. Without auto-commit,
 * PostgreSQL undoes that in the first rollback (rule D23). An unknown pool or statement
 * may select any schema.
 */
public final class PoolSchema {

	/** The default search path begins with the schema that is named after the role. */
	private static final Pattern SELECTION = Pattern
		.compile("(?is)SET\\s+(?:SESSION\\s+)?(?:search_path|SCHEMA|ROLE|AUTHORIZATION)\\b\\s*(?:TO\\b|=)?(.*)");

	private static final Pattern HARMLESS = Pattern.compile("(?is)|SET\\s.*|SELECT\\s+(\\d+|(now|version|current_\\w+)"
			+ "(\\(\\))?|set_config\\(\\s*'(?!search_path|role|session_authorization)[\\w.]+'[^()]*\\))");

	private PoolSchema() {
	}

	/**
	 * Returns whether a new connection may find a table in another schema.
	 * @param source the pool
	 * @param schemas the schemas that contain the table
	 * @param found the schema in which a used connection has found it, or an empty string
	 */
	public static boolean maySelectAnother(DataSource source, List<String> schemas, String found) {
		for (Pool pool : KnownDataSource.pools()) {
			Object unwrapped = pool.initSql().isEmpty() ? null : Wrappers.unwrap(source, pool.type());
			if (unwrapped != null) {
				return statements(pool, unwrapped).stream().anyMatch((sql) -> maySelectAnother(sql, schemas, found));
			}
		}
		return true;
	}

	private static boolean maySelectAnother(String statement, List<String> schemas, String found) {
		Matcher selection = SELECTION.matcher(statement);
		if (!selection.matches()) {
			return !HARMLESS.matcher(statement).matches();
		}
		for (String listed : selection.group(1).replaceAll("[\"']", "").split(",")) {
			String name = listed.strip();
			if (schemas.stream().anyMatch(name::equalsIgnoreCase)) {
				return !name.equalsIgnoreCase(found);
			}
		}
		return false;
	}

	private static List<String> statements(Pool getters, Object pool) {
		List<String> statements = new ArrayList<>();
		if (Wrappers.get(pool, getters.schema()) instanceof String name) {
			statements.add("SET SCHEMA " + name);
		}
		Object configured = Wrappers.get(pool, getters.initSql());
		if (configured != null) {
			for (Object script : (configured instanceof Collection<?> several) ? several : List.of(configured)) {
				statements.addAll(List.of(script.toString().strip().split("\\s*;\\s*")));
			}
		}
		return statements;
	}

}
