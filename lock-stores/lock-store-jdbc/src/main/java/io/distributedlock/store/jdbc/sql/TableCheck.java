package io.distributedlock.store.jdbc.sql;

import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

import io.distributedlock.LockKey;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.SqlDialect;
import org.jspecify.annotations.Nullable;

/**
 * Finds changes to the tables that would endanger locks without an error (rule D39).
 *
 * @param dialect the database
 * @param errors receives the findings that prevent the startup
 * @param warnings receives the other findings
 */
record TableCheck(SqlDialect dialect, List<String> errors, List<String> warnings) {

	static final String RESTORE = " Define the column as in docs/reference/stores/database-tables.md.";

	/** The condition of a partial index is treated like an added column. */
	private static final String PARTIAL = "WHERE";

	/**
	 * Checks one table.
	 * @param columns the store's columns, of which the first {@code keySize} are the key
	 * @throws SQLException if the metadata does not describe the table
	 */
	void run(Session session, String table, int keySize, String columns) throws SQLException {
		DatabaseMetaData meta = session.connection().getMetaData();
		int dot = table.lastIndexOf('.');
		String name = stored(meta, table.substring(dot + 1));
		String schema = (dot > 0) ? stored(meta, table.substring(0, dot)) : session.connection().getSchema();
		String catalog = (dot > 0 && !meta.supportsSchemasInDataManipulation()) ? schema
				: session.connection().getCatalog();
		TableCheck ofColumns = new TableCheck(this.dialect, new ArrayList<>(), new ArrayList<>());
		List<String> present = ofColumns.checkColumns(table, name, meta.getColumns(catalog, schema, name, "%"));
		// ShardingSphere also reports the tables with this name in other databases.
		if (Set.copyOf(present).size() < present.size()) {
			throw new SQLException("The metadata describes several tables with this name");
		}
		this.errors.addAll(ofColumns.errors);
		this.warnings.addAll(ofColumns.warnings);
		List<String> own = List.of(columns.split(", "));
		try (ResultSet found = meta.getTables(catalog, schema, name, new String[] { "TABLE", "PARTITIONED TABLE" })) {
			// A row limit of the session also truncates the metadata.
			if (!found.next() || !present.containsAll(own)) {
				throw new SQLException("The metadata is incomplete, or does not describe a table");
			}
		}
		present.removeAll(own);
		present.add(PARTIAL);
		List<String> key = own.subList(0, keySize);
		Map<String, List<String>> indexes = indexes(meta.getIndexInfo(catalog, schema, name, true, true));
		// An added column, such as a creation time, could be equal in both test rows.
		boolean testable = indexes.values()
			.stream()
			.allMatch((index) -> !index.containsAll(key) || Collections.disjoint(index, present));
		boolean unique = indexes.values().stream().anyMatch(key::containsAll)
				|| (testable && rejectsDuplicate(session, table, own, key));
		String repair = this.dialect.keyRepair(String.join(", ", key), unique, indexes);
		if (!unique) {
			this.errors.add("The table " + table + " has no primary key or unique index on " + key + ", so a lock could"
					+ " have two holders. Stop all instances, remove any partitioning by other columns, delete any rows"
					+ " with duplicate keys, and run: ALTER TABLE " + table + " " + repair + ";");
		}
		else if (repair != null && !indexes.isEmpty()) {
			this.warnings.add("The primary key of " + table + " is not " + key + ", so each lock scans the table, and"
					+ " can time out or be lost. Run: ALTER TABLE " + table + " " + repair + ";");
		}
		checkStorage(session, table, schema, name, own.stream().anyMatch((column) -> column.endsWith("token")));
	}

	/** Returns the names of the columns. */
	private List<String> checkColumns(String table, String name, ResultSet columns) throws SQLException {
		List<String> present = new ArrayList<>();
		try (columns) {
			while (columns.next()) {
				// The underscores of the name were wildcards.
				if (!name.equalsIgnoreCase(columns.getString("TABLE_NAME"))) {
					continue;
				}
				String column = columns.getString("COLUMN_NAME").toLowerCase(Locale.ROOT);
				int type = columns.getInt("DATA_TYPE");
				int size = columns.getInt("COLUMN_SIZE");
				if (column.matches("expires_at|(first_|last_)?token")
						&& (type == Types.REAL || (size > 0 && size < 16))) {
					this.errors.add("The column " + column + " of " + table + " cannot store 16 digits exactly, so"
							+ " expiry times or fencing tokens would be wrong." + RESTORE);
				}
				if (column.equals("lock_key") && size > 0 && size < LockKey.MAX_ID_LENGTH) {
					shortKey(table, size);
				}
				present.add(column);
			}
		}
		return present;
	}

	private void shortKey(String table, int size) {
		String finding = "The column lock_key of " + table + " has only " + size + " characters";
		String repair = this.dialect.truncationRepair();
		if (repair != null) {
			this.errors.add(finding + ". The database can truncate longer keys, so a lock could have two holders."
					+ " Run: ALTER TABLE " + table + " " + repair + ";");
		}
		else {
			this.warnings.add(finding + ", so locks with longer keys fail." + RESTORE);
		}
	}

	private void checkStorage(Session session, String table, @Nullable String schema, String name,
			boolean storesHolders) throws SQLException {
		String query = this.dialect.storageRepair();
		if (query != null && schema != null) {
			try (PreparedStatement statement = Sql.of(query, schema, name).prepare(session.connection());
					ResultSet repair = statement.executeQuery()) {
				if (!repair.next()) {
					return;
				}
				String finding = "The table " + table + " lacks transactions or loses its rows in a crash, so ";
				String remedy = " Run: ALTER TABLE " + table + " " + repair.getString(1) + ";";
				if (storesHolders) {
					this.errors.add(finding + "a lock can have two holders." + remedy);
				}
				else {
					this.warnings.add(finding + "a waiting caller can lose its place." + remedy);
				}
			}
		}
	}

	private static Map<String, List<String>> indexes(ResultSet rows) throws SQLException {
		Map<String, List<String>> indexes = new HashMap<>();
		try (rows) {
			while (rows.next()) {
				String index = rows.getString("INDEX_NAME");
				String column = String.valueOf(rows.getString("COLUMN_NAME")).toLowerCase(Locale.ROOT);
				String filter = rows.getString("FILTER_CONDITION");
				if (index != null && !rows.getBoolean("NON_UNIQUE")) {
					indexes.computeIfAbsent(index, (absent) -> new ArrayList<>())
						.addAll((filter == null || filter.isEmpty()) ? List.of(column) : List.of(column, PARTIAL));
				}
			}
		}
		return indexes;
	}

	/** The metadata can omit an index, or list columns that the index only includes. */
	private static boolean rejectsDuplicate(Session session, String table, List<String> columns, List<String> key) {
		String insert = "INSERT INTO " + table + " (" + String.join(", ", columns) + ") VALUES ('"
				+ StartupChecks.newKey() + "'" + ", '0'".repeat(key.size() - 1);
		int inserted = 0;
		try (Statement statement = session.connection().createStatement()) {
			for (; inserted < 2; inserted++) {
				statement.execute(insert + (", '" + inserted + "'").repeat(columns.size() - key.size()) + ")");
			}
			return false;
		}
		catch (SQLException ex) {
			session.rollback();
			return inserted == 1;
		}
	}

	/** Returns an identifier as the metadata spells it. */
	private static String stored(DatabaseMetaData meta, String identifier) throws SQLException {
		if (identifier.matches("[\"`].*")) {
			return identifier.substring(1, identifier.length() - 1);
		}
		String lower = meta.storesLowerCaseIdentifiers() ? identifier.toLowerCase(Locale.ROOT) : identifier;
		return meta.storesUpperCaseIdentifiers() ? identifier.toUpperCase(Locale.ROOT) : lower;
	}

}
