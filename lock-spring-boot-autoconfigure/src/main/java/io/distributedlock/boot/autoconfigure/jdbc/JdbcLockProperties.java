package io.distributedlock.boot.autoconfigure.jdbc;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.sql.init.DatabaseInitializationMode;

/**
 * Properties of the JDBC store.
 */
@ConfigurationProperties("distributed-lock.jdbc")
class JdbcLockProperties {

	/**
	 * Whether to enable the JDBC store when a DataSource is available. By default, it is
	 * enabled unless distributed-lock.store is "memory".
	 */
	private @Nullable Boolean enabled;

	/**
	 * Name of the lock table, optionally qualified with a schema. The table of waiting
	 * instances has the same name with the suffix "_waiter". The table of read locks,
	 * permits and callers of fair locks has the suffix "_claim". Replaces "@@table@@" in
	 * the schema script.
	 */
	private String table = "distributed_lock";

	/**
	 * Maximum number of connections that are used concurrently for commands. Concurrent
	 * commands share a transaction, so a few connections are sufficient.
	 */
	private int parallelism = 4;

	/**
	 * Time after which the row of an unused lock is deleted.
	 */
	private Duration cleanUpAfter = Duration.ofHours(1);

	/**
	 * Whether to use PostgreSQL notifications to wake up waiting instances. Requires one
	 * connection per instance. If disabled, PostgreSQL is polled like other databases.
	 */
	private boolean listen = true;

	/**
	 * Whether to keep one connection for lock commands while the pool is full. If
	 * disabled, the store keeps no connection except that for PostgreSQL notifications.
	 */
	private boolean reserve = true;

	/**
	 * Database schema initialization mode, which determines whether the lock tables are
	 * created at startup.
	 */
	private DatabaseInitializationMode initializeSchema = DatabaseInitializationMode.EMBEDDED;

	/**
	 * Path to the SQL script that creates the lock tables. Statements are separated by
	 * semicolons. If the script has a line that contains only a slash, such lines are the
	 * separator instead.
	 */
	private String schema = "classpath:io/distributedlock/store/jdbc/schema-@@platform@@.sql";

	/**
	 * Platform to use for the "@@platform@@" placeholder in the path of the schema
	 * script. Auto-detected by default.
	 */
	private @Nullable String platform;

	/**
	 * Whether to continue when a statement of the schema script fails.
	 */
	private boolean continueOnError = true;

	public @Nullable Boolean getEnabled() {
		return this.enabled;
	}

	public void setEnabled(@Nullable Boolean enabled) {
		this.enabled = enabled;
	}

	public String getTable() {
		return this.table;
	}

	public void setTable(String table) {
		// The name goes into statements as it is.
		if (!table.matches("([A-Za-z0-9_]+\\.)?[A-Za-z0-9_]+")) {
			throw new IllegalArgumentException("distributed-lock.jdbc.table is '" + table
					+ "'. Use only letters, digits and underscores, optionally preceded by a schema name and a dot.");
		}
		this.table = table;
	}

	public int getParallelism() {
		return this.parallelism;
	}

	public void setParallelism(int parallelism) {
		this.parallelism = parallelism;
	}

	public Duration getCleanUpAfter() {
		return this.cleanUpAfter;
	}

	public void setCleanUpAfter(Duration cleanUpAfter) {
		this.cleanUpAfter = cleanUpAfter;
	}

	public boolean isListen() {
		return this.listen;
	}

	public void setListen(boolean listen) {
		this.listen = listen;
	}

	public boolean isReserve() {
		return this.reserve;
	}

	public void setReserve(boolean reserve) {
		this.reserve = reserve;
	}

	public DatabaseInitializationMode getInitializeSchema() {
		return this.initializeSchema;
	}

	public void setInitializeSchema(DatabaseInitializationMode initializeSchema) {
		this.initializeSchema = initializeSchema;
	}

	public String getSchema() {
		return this.schema;
	}

	public void setSchema(String schema) {
		this.schema = schema;
	}

	public @Nullable String getPlatform() {
		return this.platform;
	}

	public void setPlatform(@Nullable String platform) {
		this.platform = platform;
	}

	public boolean isContinueOnError() {
		return this.continueOnError;
	}

	public void setContinueOnError(boolean continueOnError) {
		this.continueOnError = continueOnError;
	}

}
