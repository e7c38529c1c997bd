package io.distributedlock.store.redis.protocol;

import java.net.ConnectException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;

/**
 * What can go wrong in Redis or on the way there, and what to tell the person who has to
 * repair it (rule R11).
 */
public enum RedisErrors {

	NOSCRIPT(false, true, "Redis does not retain the scripts that it receives. Check whether a proxy drops EVAL."),

	TRYAGAIN(false, true,
			"Redis Cluster is migrating this lock's slot. If the error persists, the migration was"
					+ " interrupted. Run redis-cli --cluster fix <host>:<port> to end it."),

	READONLY(false, true,
			"The Redis server is a replica and rejects writes. After a failover, the error is temporary."
					+ " If it persists, point spring.data.redis at the primary, at Sentinel or at the Cluster."),

	LOADING(false, true, "Redis is loading its data after startup. The error is temporary; retry."),

	MASTERDOWN(false, true,
			"The Redis replica has lost the connection to its primary."
					+ " Wait for the failover, or check the primary."),

	BUSY(false, true,
			"Redis is busy with a long-running script of another client."
					+ " If the error persists, find the client with CLIENT LIST and stop the script with SCRIPT KILL."),

	OOM(false, true,
			"Redis has reached maxmemory and rejects new locks."
					+ " Held locks can still be renewed and released. Increase maxmemory, or let other data expire"
					+ " (see INFO memory)."),

	NOREPLICAS(false, true,
			"Redis has fewer replicas than min-replicas-to-write and rejects all writes, including releases"
					+ " and renewals. Restore the replicas (see INFO replication)."),

	MISCONF(false, true,
			"Redis cannot save to disk and rejects writes. Check its log and its disk."
					+ " INFO persistence shows the failed save."),

	NOAUTH(false, false, "Redis requires a password. Set spring.data.redis.password (and spring.data.redis.username)."),

	WRONGPASS(false, false,
			"Redis rejected the user name or password. Check spring.data.redis.username and"
					+ " spring.data.redis.password."),

	NOPERM(true, false,
			"The Redis user lacks a permission that locks require: %s."
					+ " Grant it as described in docs/reference/stores/redis.md (Redis user)."),

	MAXCLIENTS(false, true,
			"Redis has reached its maximum number of clients. Increase maxclients, or use CLIENT LIST to"
					+ " find the application that leaks connections."),

	CLUSTERDOWN(false, true,
			"Redis Cluster does not serve this lock's slot. Use CLUSTER INFO and CLUSTER NODES to find the"
					+ " failed node."),

	CROSSSLOT(false, false,
			"Redis distributes keys over several shards, and the keys of one lock are in different slots:"
					+ " %s. If the shards were added after this application started, stop all of its instances and"
					+ " then start them again. A Redlock server must be a standalone server."),

	MOVED(false, true,
			"The Redis server is a Cluster node, and this lock belongs to another node: %s."
					+ " Set spring.data.redis.cluster.nodes instead of spring.data.redis.host or .url."),

	WRONGTYPE(true, false,
			"A key under the lock prefix contains a value that is not a lock: %s."
					+ " Find out what else writes under that prefix, or change distributed-lock.redis.prefix."),

	UNKNOWN_COMMAND(false, false,
			"Redis does not support a command that locks require: %s."
					+ " Use Redis 6.0 or later, or Valkey 7.2 or later. If the command was renamed, restore its"
					+ " original name. Also check that the address is not that of a Sentinel."),

	NO_WAIT(true, false,
			"Redis does not support WAIT, which distributed-lock.redis.wait-replicas requires: %s. Enable"
					+ " the command, or remove that property."),

	/** Only {@link #atStartup} reports this error. */
	MISMATCH(false, false, "The server does not accept the connection settings: %s. Check the type of the"
			+ " server (standalone, Sentinel or Cluster), the database index, the password and the client certificate"
			+ " in spring.data.redis.*."),

	FORBIDDEN(false, false, "Redis does not allow a script operation that locks require: %s."
			+ " Allow it if the server or service has a setting for it."
			+ " Otherwise, use another Redis server (6.0 or later) or another store (docs/reference/stores.md)."),

	SCRIPT_CHECK(false, false,
			"The cluster proxy of Redis rejected a lock script: %s."
					+ " On Alibaba Cloud, set the instance parameter script_check_enable to 0."),

	REJECTED(false, true, "There is currently no connection to Redis. The client is reconnecting."),

	CERTIFICATE(false, false,
			"The client does not trust the certificate of Redis: %s."
					+ " Add the server's CA to the SSL bundle or to the trust store of the JVM."),

	/** Nothing was sent, unless the client had lost another connection before. */
	UNREACHABLE(true, true, "Could not open a connection to Redis."),

	CONNECTION(true, true, "The connection to Redis was lost while the command was running."),

	TIMEOUT(true, true, "Redis did not respond in time."),

	SCRIPT(true, false, "Redis could not run a lock script: %s."),

	OTHER(true, true, "The Redis client failed: %s.");

	private static final Pattern CODE = Pattern.compile(
			"(?:^|[\\s-])(NOSCRIPT|TRYAGAIN|READONLY|LOADING|MASTERDOWN|BUSY|OOM|NOREPLICAS|MISCONF|NOAUTH|WRONGPASS"
					+ "|NOPERM|CLUSTERDOWN|CROSSSLOT|MOVED|WRONGTYPE) ");

	/** Redis, Valkey and others name themselves here, or do not. */
	private static final Pattern UNKNOWN = Pattern.compile("(?i)unknown (\\w+ )?command");

	private static final Pattern SLOTS = Pattern.compile("(?i)(to|in) the same slot|in same slot");

	private static final Pattern NOT_IN_SCRIPTS = Pattern
		.compile("(?i)not allowed from script|after non deterministic commands|undeclared key");

	private static final Pattern MISMATCH_REPLY = Pattern.compile("(?i)cluster support disabled"
			+ "|unknown command .(cluster|sentinel)|DB index is out of range|SELECT is not allowed|in protected mode"
			+ "|called without any password|NOPROTO |fatal alert: (certificate_required|bad_certificate|unknown_ca)");

	private static final Pattern COMMAND = Pattern.compile("'([A-Za-z|]+)' command|command '?([A-Za-z|]+)'?");

	private final boolean mayHaveExecuted;

	private final boolean retryable;

	private final String advice;

	RedisErrors(boolean mayHaveExecuted, boolean retryable, String advice) {
		this.mayHaveExecuted = mayHaveExecuted;
		this.retryable = retryable;
		this.advice = advice;
	}

	/**
	 * Tells whether the server gave this answer; false if there was none.
	 */
	public boolean isAnswer() {
		return compareTo(REJECTED) < 0 || this == SCRIPT;
	}

	/**
	 * Returns whether Redis sends this error only before a script starts.
	 */
	public boolean precedesScript() {
		return switch (this) {
			case NOSCRIPT, LOADING, BUSY, NOAUTH, WRONGPASS, MAXCLIENTS, MOVED -> true;
			default -> false;
		};
	}

	/**
	 * Returns whether a Cluster client may have selected a node that no longer serves the
	 * slot, or has no connection to the right node yet.
	 */
	public boolean isRoutingFailure() {
		return this == MOVED || this == CLUSTERDOWN || this == REJECTED || this == UNREACHABLE;
	}

	/**
	 * Tells whether it may pass without anybody changing a setting.
	 */
	public boolean isRetryable() {
		return this.retryable;
	}

	/**
	 * Finds out what an error of a Redis client means.
	 */
	public static RedisErrors of(Throwable error) {
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			RedisErrors kind = of(cause.getMessage());
			if (kind != null) {
				return kind;
			}
			if (cause instanceof CertificateException) {
				return CERTIFICATE;
			}
		}
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			if (cause instanceof ConnectException || isRefusalToConnect(cause.getMessage())) {
				return UNREACHABLE;
			}
		}
		if (isTimeout(error)) {
			return TIMEOUT;
		}
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			String type = cause.getClass().getSimpleName();
			if (cause instanceof java.io.IOException || type.contains("Connection") || type.contains("Pool")) {
				return CONNECTION;
			}
		}
		return OTHER;
	}

	/**
	 * Tells whether time was over, be it for connecting or for an answer.
	 */
	public static boolean isTimeout(Throwable error) {
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			if (cause instanceof TimeoutException || cause.getClass().getSimpleName().contains("Timeout")) {
				return true;
			}
		}
		return false;
	}

	private static boolean isRefusalToConnect(@Nullable String message) {
		return message != null
				&& (message.startsWith("Failed to connect to") || message.startsWith("Unable to connect to"));
	}

	/**
	 * Finds out what a message of the server means.
	 * @return null if it is none of the server's
	 */
	public static @Nullable RedisErrors of(@Nullable String message) {
		if (message == null) {
			return null;
		}
		Matcher code = CODE.matcher(message);
		if (code.find()) {
			return valueOf(code.group(1));
		}
		if (message.startsWith("ASK ")) {
			return MOVED;
		}
		if (message.startsWith("Cannot determine a partition")) {
			return CLUSTERDOWN;
		}
		if (message.contains("max number of clients")) {
			return MAXCLIENTS;
		}
		if (message.contains("can't run this command") || message.contains("can't access at least one of the keys")
				|| message.contains("can't access one of the channels") || message.contains("has no permissions to")) {
			return NOPERM;
		}
		if (message.contains("WAIT cannot be used with")
				|| message.contains("instance state changed (master -> replica")) {
			return READONLY;
		}
		if (message.contains("bad lua script for redis cluster")) {
			return SCRIPT_CHECK;
		}
		if (message.matches("(?is).*\\bcommand[a-z ]*:? ['`\"]wait['`\"].*")) {
			return NO_WAIT;
		}
		if (UNKNOWN.matcher(message).find()) {
			return UNKNOWN_COMMAND;
		}
		if (SLOTS.matcher(message).find()) {
			return CROSSSLOT;
		}
		if (NOT_IN_SCRIPTS.matcher(message).find()) {
			return FORBIDDEN;
		}
		if (message.startsWith("ERR ")) {
			return message.startsWith("ERR Protocol") ? OTHER : SCRIPT;
		}
		if (message.contains("Commands are rejected") || message.contains("Connection is closed")
				|| message.contains("Currently not connected") || message.contains("not known in the cluster view")
				|| message.equals("Pool not open")) {
			return REJECTED;
		}
		if (message.contains("Connection disconnected") || message.contains("Connection closed")) {
			return CONNECTION;
		}
		return null;
	}

	/**
	 * Makes the exception for an error of a Redis client.
	 */
	public static StoreException translate(Throwable error, String address) {
		if (error instanceof StoreException known) {
			return known;
		}
		return of(error).exception(deepestMessage(error), address, error);
	}

	/**
	 * Creates the exception for an error of a Cluster client. Such a client follows
	 * redirections, so it reports one only if the nodes disagree about the slot.
	 */
	public static StoreException translateInCluster(Throwable error, String address) {
		return (of(error) == MOVED) ? TRYAGAIN.exception(deepestMessage(error), address, error)
				: translate(error, address);
	}

	/**
	 * Makes the exception for a command that was not sent, since there was no connection
	 * for it.
	 */
	public static StoreException notSent(Throwable error, String address) {
		return StoreFailures.asNotExecuted(translate(error, address));
	}

	/**
	 * Creates the exception for a store that could not connect.
	 */
	public static StoreException unusable(StoreException failure) {
		String advice = failure.isRetryable()
				? " Check that Redis is running and that spring.data.redis.* is set correctly." : "";
		return StoreFailures.reworded(StoreFailures.asNotExecuted(failure),
				"Cannot use Redis for locks. " + failure.getMessage() + advice, failure.getCause());
	}

	/**
	 * Returns the configuration error that prevented the first connection, and otherwise
	 * the given failure. Cluster clients attach the errors of the nodes as suppressed
	 * exceptions. An unknown error of a node may be temporary.
	 */
	public static StoreException atStartup(StoreException failure, String address) {
		List<Throwable> errors = new ArrayList<>();
		for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
			errors.add(cause);
			errors.addAll(List.of(cause.getSuppressed()));
		}
		for (Throwable error : errors) {
			String reply = deepestMessage(error);
			RedisErrors kind = MISMATCH_REPLY.matcher(reply).find() ? MISMATCH : of(error);
			if (kind == MISMATCH || (failure.isRetryable() && !kind.retryable && kind != SCRIPT)) {
				return unusable(kind.exception(reply, address, failure.getCause()));
			}
		}
		return failure;
	}

	/**
	 * Makes the exception for an error that a script reported for one operation.
	 */
	public static StoreException reported(String message, String address) {
		RedisErrors kind = of(message);
		return ((kind != null) ? kind : SCRIPT).exception(message, address, null);
	}

	/**
	 * Makes the exception for a command that locks need and the server refuses to run.
	 * @param command its name, which servers often leave out
	 * @param said what the server said
	 * @param where on which keys and channels
	 * @param address names the server
	 */
	public static StoreException refused(String command, String said, String where, String address) {
		RedisErrors kind = of(said);
		return ((kind != null && kind != SCRIPT) ? kind : FORBIDDEN).exception(said + ": " + command + ", " + where,
				address, null);
	}

	/**
	 * Makes the exception for a command without an answer.
	 */
	public static StoreException timedOut(String address, boolean sent) {
		return timedOut(address, sent, null);
	}

	/**
	 * Makes the exception for a wait that ended without an answer.
	 */
	public static StoreException timedOut(String address, boolean sent, @Nullable TimeoutException cause) {
		String message = sent ? TIMEOUT.advice
				: "The command timed out while waiting for earlier commands and was not sent.";
		return StoreFailures.noReply(
				message + " Server: " + address
						+ ". Check whether the server is slow (SLOWLOG GET) or paused, or the network is overloaded.",
				sent, cause);
	}

	/**
	 * Makes the exception for a grant of which nobody knows whether replicas have it.
	 */
	public static StoreException unacknowledged(Throwable error, String address) {
		StoreException why = StoreFailures.asOutcomeUnknown(translate(error, address));
		return StoreFailures.reworded(why,
				"Redis could not confirm that its replicas received the write, so the command is treated as"
						+ " failed. " + why.getMessage(),
				error);
	}

	/**
	 * Makes the exception for a command that the server found too late to execute.
	 */
	public static StoreException late(String address) {
		return StoreFailures.notExecutedRetryable("Redis received the command too late and did not execute it."
				+ " Check whether the server's clock was adjusted or the network is overloaded. [server " + address
				+ "]", null);
	}

	/**
	 * Creates the exception for a command that met the pause of a new primary.
	 */
	public static StorePausedException paused(Duration remaining, String address) {
		return new StorePausedException("Redis has just restarted or failed over, and holders are restoring their"
				+ " locks. Retry in " + (remaining.toMillis() + 1) + " ms. [server " + address + "]", remaining);
	}

	private StoreException exception(String detail, String address, @Nullable Throwable cause) {
		String what = detail;
		if (this == NOPERM) {
			Matcher command = COMMAND.matcher(detail);
			if (command.find() && !detail.contains("can't run this command")) {
				String name = (command.group(1) != null) ? command.group(1) : command.group(2);
				what = "the command " + name.toUpperCase(java.util.Locale.ROOT) + " (" + detail + ")";
			}
		}
		String message = this.advice.contains("%s") ? String.format(this.advice, what)
				: this.advice + " Redis client: " + detail;
		return new StoreException(message + " [server " + address + "]", this.mayHaveExecuted, this.retryable, cause);
	}

	private static String deepestMessage(Throwable error) {
		String message = error.toString();
		for (Throwable cause = error; cause != null; cause = cause.getCause()) {
			if (cause.getMessage() != null) {
				message = cause.getMessage();
			}
		}
		return message;
	}

}
