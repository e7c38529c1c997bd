package io.distributedlock.store.jdbc.database;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The supported databases. Each constant registers an {@link SqlDialect}, and its name in
 * lower case selects the schema file.
 */
public enum Dialect {

	/** PostgreSQL. */
	POSTGRESQL(new PostgresDialect()),

	/** MySQL. */
	MYSQL(new MySqlDialect()),

	/** MariaDB. */
	MARIADB(new MariaDbDialect()),

	/** H2. */
	H2(new H2Dialect()),

	/** Oracle. */
	ORACLE(new OracleDialect()),

	/** SQL Server. */
	SQLSERVER(new SqlServerDialect());

	/** Where the scripts are, which users run too. */
	private static final String SCRIPTS = "/io/distributedlock/store/jdbc/";

	private static final String PLACEHOLDER = "@@table@@";

	private final SqlDialect sql;

	Dialect(SqlDialect sql) {
		this.sql = sql;
	}

	/**
	 * Finds the dialect of a database.
	 * @param product what its driver calls it
	 * @throws IllegalArgumentException if it is none that this store speaks
	 */
	public static Dialect of(String product) {
		String name = product.toLowerCase(Locale.ROOT);
		List<String> known = new ArrayList<>();
		for (Dialect dialect : values()) {
			if (dialect.sql.matches(name)) {
				return dialect;
			}
			known.add(dialect.sql.displayName());
		}
		String last = known.remove(known.size() - 1);
		throw new IllegalArgumentException("The JDBC lock store does not support the database '" + product + "'. Use "
				+ String.join(", ", known) + " or " + last + ", or use another store for locks.");
	}

	/**
	 * Returns the statements and rules of this database.
	 */
	public SqlDialect sql() {
		return this.sql;
	}

	/**
	 * Returns the name of the script that makes the tables.
	 */
	String script() {
		return "schema-" + name().toLowerCase(Locale.ROOT) + ".sql";
	}

	/**
	 * Returns the statements that make the tables, if they are not there.
	 */
	public List<String> schema(TableNames tables) {
		List<String> statements = new ArrayList<>();
		StringBuilder statement = new StringBuilder();
		boolean blocks = this.sql.endsStatementsWithSlash();
		for (String line : readScript().replace(PLACEHOLDER, tables.locks()).lines().toList()) {
			if (line.startsWith("--")) {
				continue;
			}
			if (blocks && line.equals("/")) {
				add(statement, statements);
			}
			else if (!blocks && line.endsWith(";")) {
				add(statement.append(line, 0, line.length() - 1), statements);
			}
			else {
				statement.append(line).append('\n');
			}
		}
		add(statement, statements);
		return List.copyOf(statements);
	}

	private static void add(StringBuilder statement, List<String> to) {
		String text = statement.toString().strip();
		if (!text.isEmpty()) {
			to.add(text);
		}
		statement.setLength(0);
	}

	private String readScript() {
		try (InputStream script = Dialect.class.getResourceAsStream(SCRIPTS + script())) {
			if (script == null) {
				throw new IllegalStateException("The script " + script() + " is missing from lock-store-jdbc");
			}
			return new String(script.readAllBytes(), StandardCharsets.UTF_8);
		}
		catch (IOException ex) {
			throw new IllegalStateException("The script " + script() + " cannot be read", ex);
		}
	}

}
