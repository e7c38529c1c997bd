package io.distributedlock.store.jdbc.database;

import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StartupRetry;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.jdbc.database.Session.Phase;

/**
 * What can go wrong in a database or on the way there, what it means for a command, and
 * what to tell the person who has to repair it.
 */
public enum JdbcErrors {

	/** Two transactions got in each other's way; the next try may pass. */
	CONFLICT(true,
			"Transactions on the lock tables conflicted repeatedly."
					+ " Check whether another application writes to these tables or locks their rows."),

	/** A row was not to be had. */
	BUSY(true,
			"A row of the lock tables was locked by another transaction for too long."
					+ " Find that transaction (pg_blocking_pids in PostgreSQL, sys.innodb_lock_waits in MySQL)."
					+ " Do not access the lock tables in long transactions."),

	/** The tables are not there. */
	NO_TABLE(false,
			"A lock table does not exist in this database. The driver's message names the table."
					+ " Run the script %s of lock-store-jdbc (in the package io/distributedlock/store/jdbc) with"
					+ " @@table@@ replaced by the table name. It creates the missing tables, also after an upgrade."
					+ " Alternatively, set distributed-lock.jdbc.initialize-schema=always."
					+ " If the tables have a different name, set distributed-lock.jdbc.table."
					+ " If the table exists, grant the user access to it and to its schema."),

	/** A right is missing. */
	DENIED(false,
			"The database user lacks a permission that locks require. Grant SELECT, INSERT, UPDATE and DELETE on all"
					+ " three lock tables, and check the user name and password."),

	/** The database takes no writes. */
	READ_ONLY(true,
			"The database is read-only and may be a standby. After a failover, the error is temporary."
					+ " If it persists, point the DataSource at the primary."
					+ " If this server is the primary, enable writes (SET GLOBAL read_only = 0 in MySQL and MariaDB)."),

	/** The log for replicas is of a kind that excludes the isolation that locks need. */
	BINARY_LOG(false,
			"With binlog_format = STATEMENT, the server rejects writes at READ COMMITTED, which locks"
					+ " require. Set it to ROW (the MySQL default) or MIXED (the MariaDB default)."
					+ " For example, run SET GLOBAL binlog_format = 'ROW', which applies to new connections, and also"
					+ " change the server's configuration."),

	/** The session of the server was not the one that the driver knew. */
	UNPREPARED(false,
			"The server does not recognize a statement that the driver prepared."
					+ " The likely cause is a connection pooler, such as PgBouncer in transaction pooling mode."
					+ " Add prepareThreshold=0 to the JDBC URL, or set max_prepared_statements in PgBouncer (1.21 or"
					+ " later)."),

	/** A SQL firewall, a proxy or the database rejected a statement. */
	REJECTED(false,
			"The connection works, but a statement of the lock store was rejected. If the pool or a proxy has a SQL"
					+ " firewall, such as Druid's wall filter, allow the statement there. Alternatively, define a"
					+ " DataSource without the firewall and mark it with @LockDataSource."),

	/** A synchronous replica has not confirmed a commit. */
	UNCONFIRMED(true, "The database cannot confirm commits, probably because a synchronous replica is unavailable."
			+ " Restore the replica (see pg_stat_replication in PostgreSQL, SHOW PROCESSLIST in MySQL and MariaDB)."
			+ " Locking then resumes automatically."),

	/** The server lacks resources, or is being reconfigured. */
	UNAVAILABLE(true,
			"The database is temporarily overloaded or unavailable."
					+ " If the error persists, check the load and the resource limits of the database."),

	/** There was no connection to be had. */
	NO_CONNECTION(true,
			"No database connection is available. Check that the database is running and that the pool is"
					+ " large enough."),

	/** The connection broke. */
	CONNECTION(true, "The connection to the database was lost while the command was running."),

	/** Anything else. */
	OTHER(false, "The database could not execute a statement of the lock store.");

	/** A failure after the period is a timeout of the pool or driver, and is final. */
	public static final StartupRetry STARTUP_RETRY = new StartupRetry(3, Duration.ofMillis(200), Duration.ofSeconds(10),
			false, JdbcErrors::mayBeConnectionFailure, LoggerFactory.getLogger(JdbcErrors.class)::debug);

	/** The first one applies if the state and the code of an error disagree. */
	private static final List<JdbcErrors> PRECEDENCE = List.of(BUSY, CONFLICT, NO_TABLE, READ_ONLY, BINARY_LOG,
			UNPREPARED, DENIED, REJECTED, UNAVAILABLE, NO_CONNECTION, CONNECTION);

	/** Druid's SQL firewall reports neither a state nor a code. */
	private static final String DRUID_FIREWALL = "sql injection violation";

	private final boolean retryable;

	private final String advice;

	JdbcErrors(boolean retryable, String advice) {
		this.retryable = retryable;
		this.advice = advice;
	}

	/**
	 * Finds out what an error of a driver means.
	 */
	public static JdbcErrors of(Throwable error, Phase phase) {
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			if (cause instanceof SQLException sql) {
				JdbcErrors known = of(sql);
				if (known == null && sql.getNextException() != null) {
					known = of(sql.getNextException());
				}
				if (known != null) {
					return (known == CONNECTION && phase == Phase.OPENING) ? NO_CONNECTION : known;
				}
			}
			if (cause instanceof java.io.IOException) {
				return (phase == Phase.OPENING) ? NO_CONNECTION : CONNECTION;
			}
		}
		return (phase == Phase.OPENING && error instanceof SQLException) ? NO_CONNECTION : OTHER;
	}

	/** Includes unknown errors, because a pool may omit the SQL state. */
	private static boolean mayBeConnectionFailure(Throwable failure) {
		for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
			if (cause instanceof SQLException) {
				return !of(cause, Phase.OPENING).isAnswer();
			}
		}
		return false;
	}

	private static @Nullable JdbcErrors of(SQLException error) {
		if (error instanceof UnconfirmedCommitException) {
			return UNCONFIRMED;
		}
		if (error instanceof Session.RejectedException
				|| (error.getMessage() != null && error.getMessage().startsWith(DRUID_FIREWALL))) {
			return REJECTED;
		}
		JdbcErrors known = of(error, (error.getSQLState() != null) ? error.getSQLState() : "", error.getErrorCode());
		String message = (error.getMessage() != null) ? error.getMessage() : "";
		for (Dialect dialect : Dialect.values()) {
			for (int code : dialect.sql().codesInMessage(message)) {
				known = (known != null) ? known : of(error, "", code);
			}
		}
		return known;
	}

	/**
	 * Applies the rules of all dialects, because the database is unknown until the first
	 * connection succeeds.
	 */
	private static @Nullable JdbcErrors of(SQLException error, String state, int code) {
		boolean vendorCodes = !state.startsWith("08") && code > 0;
		Set<JdbcErrors> found = EnumSet.of(ofStandardState(state));
		for (Dialect dialect : Dialect.values()) {
			found.add(dialect.sql().classifyState(state));
			if (vendorCodes) {
				found.add(dialect.sql().classifyCode(code, state));
			}
		}
		if (error instanceof SQLRecoverableException || error instanceof SQLTransientConnectionException) {
			found.add(CONNECTION);
		}
		for (JdbcErrors kind : PRECEDENCE) {
			if (found.contains(kind)) {
				return kind;
			}
		}
		return (error instanceof SQLTimeoutException) ? BUSY : null;
	}

	/**
	 * Classifies the states that several databases share.
	 */
	private static JdbcErrors ofStandardState(String state) {
		if (state.startsWith("08")) {
			return CONNECTION;
		}
		return switch (state) {
			case "HYT00" -> BUSY;
			case "40000", "40001", "23000", "23505" -> CONFLICT;
			case "42S02" -> NO_TABLE;
			case "25006" -> READ_ONLY;
			case "26000" -> UNPREPARED;
			case "42501" -> DENIED;
			default -> state.startsWith("28") ? DENIED : OTHER;
		};
	}

	/** Whether the same statements may pass a moment later. */
	public boolean isTransient() {
		return this == CONFLICT;
	}

	/** Whether the database answered, so that it has not done what was asked. */
	public boolean isAnswer() {
		return this == CONFLICT || this == BUSY || this == NO_TABLE || this == DENIED || this == READ_ONLY
				|| this == BINARY_LOG || this == UNPREPARED || this == REJECTED;
	}

	/**
	 * Whether another connection may do what this one cannot: it may lead to the server
	 * that is the primary now.
	 */
	public boolean isOfConnection() {
		return !isAnswer() || this == READ_ONLY || this == UNPREPARED;
	}

	/**
	 * Tells whether the database may have done what was asked. Before it was told to
	 * commit it has not, whatever happened: it undoes what a lost connection left.
	 */
	public boolean mayHaveExecuted(Phase phase) {
		return phase == Phase.DONE || (phase == Phase.COMMITTING && !isAnswer());
	}

	/**
	 * Makes the exception for an operation.
	 * @param dialect null if the database is not known yet
	 */
	public StoreException exception(Throwable error, Phase phase, String address, @Nullable Dialect dialect) {
		String script = (dialect != null) ? dialect.script() : "schema-<database>.sql";
		String message = this.advice.contains("%s") ? String.format(this.advice, script) : this.advice;
		return new StoreException(message + " [database " + address + "; driver: " + firstLine(error) + "]",
				mayHaveExecuted(phase), this.retryable, error);
	}

	/**
	 * Makes the exception for an operation without an answer.
	 * @param noConnection why there was no connection lately, null if there was one
	 */
	public static StoreException timedOut(String address, boolean sent, @Nullable Throwable noConnection) {
		return StoreFailures.noReply(
				(sent ? "The database did not respond in time."
						: "The command timed out while waiting for a connection or for earlier commands, and had no"
								+ " effect.")
						+ " Check whether the database is down, slow or paused, whether the pool is exhausted, and"
						+ " whether a long transaction has locked a row of the lock tables. [database " + address
						+ ((noConnection != null) ? "; last failure to connect: " + reasons(noConnection) : "") + "]",
				sent, noConnection);
	}

	/**
	 * What the pool says, and the driver below it.
	 */
	private static String reasons(Throwable error) {
		Throwable root = error;
		while (root.getCause() != null) {
			root = root.getCause();
		}
		return (root == error) ? firstLine(error) : firstLine(error) + ": " + firstLine(root);
	}

	private static String firstLine(Throwable error) {
		// The message of a batch can quote lock keys, which health details must not show.
		if (error instanceof BatchUpdateException batch && batch.getNextException() != null) {
			return firstLine(batch.getNextException());
		}
		String message = (error.getMessage() != null) ? error.getMessage() : error.toString();
		return message.lines().findFirst().orElse("");
	}

	/**
	 * Makes an address that can be shown: without parameters and credentials, which may
	 * be in either place.
	 */
	public static String address(@Nullable String url) {
		if (url == null || url.isBlank()) {
			return "(unknown)";
		}
		String plain = url.split("[?;]", 2)[0];
		return plain.replaceAll("//[^/@]*@", "//").replaceAll("(thin:)[^@]*@", "$1@");
	}

}
