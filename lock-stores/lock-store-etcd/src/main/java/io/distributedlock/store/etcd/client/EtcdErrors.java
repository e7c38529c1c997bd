package io.distributedlock.store.etcd.client;

import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

import javax.net.ssl.SSLHandshakeException;

import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.NotSslRecordException;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * What can go wrong in etcd or on the way there, and what to tell the person who has to
 * repair it.
 */
public final class EtcdErrors {

	/**
	 * Is in the client's message while both sides agree upon TLS, and no longer
	 * afterwards.
	 */
	private static final String TLS_UNDER_WAY = "ClientTlsHandler";

	private final String prefix;

	private final String servers;

	public EtcdErrors(String servers, String prefix) {
		this.servers = servers;
		this.prefix = prefix;
	}

	public String servers() {
		return this.servers;
	}

	StoreException closed() {
		return closed(false);
	}

	public StoreException closed(boolean sent) {
		return StoreFailures.closed("The etcd lock store is closed. [etcd " + this.servers + "]", sent);
	}

	/**
	 * Makes the exception for an attempt that was abandoned while it was asked for.
	 * @param sent whether a request of it may have been executed, and is being undone
	 */
	public StoreException givenUp(boolean sent) {
		String message = "The attempt was abandoned while its request was in progress. [etcd " + this.servers + "]";
		return sent ? StoreFailures.outcomeUnknownRetryable(message, null) : new GivenUpException(message);
	}

	/**
	 * Makes the exception for a command without an answer.
	 * @param sent whether it was sent, so that it may have been executed
	 */
	public StoreException timedOut(boolean sent) {
		String what = sent ? "etcd did not respond in time."
				: "The command was not sent because etcd did not respond in time.";
		return StoreFailures
			.noReply(what + " Check that a majority of the members is running (`etcdctl endpoint status`) and that the"
					+ " endpoints and TLS settings are correct. Also check the disk latency"
					+ " (etcd_disk_wal_fsync_duration_seconds). [etcd " + this.servers + "]", sent, null);
	}

	/**
	 * Makes the exception for a transaction that failed.
	 */
	public StoreException translate(Throwable thrown) {
		return translate(thrown, true);
	}

	/**
	 * Makes the exception for something that changes nothing that matters if it was
	 * executed.
	 */
	public StoreException translateUnsent(Throwable thrown) {
		return StoreFailures.asNotExecuted(translate(thrown, false));
	}

	public StoreException translateRead(Throwable thrown) {
		return translateUnsent(thrown);
	}

	boolean isLeaseLost(Throwable thrown) {
		Throwable cause = cause(thrown);
		Status status = status(cause);
		return (cause instanceof EtcdException known && known.getErrorCode() == ErrorCode.NOT_FOUND)
				|| (status != null && status.getCode() == Status.Code.NOT_FOUND);
	}

	private StoreException translate(Throwable thrown, boolean write) {
		Throwable cause = cause(thrown);
		if (cause instanceof StoreException known) {
			return known;
		}
		if (cause instanceof TimeoutException) {
			return timedOut(write);
		}
		Status status = status(cause);
		if (status == null) {
			return unanswered("The etcd client failed: " + cause, write, cause);
		}
		String said = (status.getDescription() != null) ? status.getDescription() : status.getCode().toString();
		if (said.contains("database space exceeded")) {
			return noSpace(said, write, cause);
		}
		StoreException known = known(said, cause);
		if (known != null) {
			return known;
		}
		return switch (status.getCode()) {
			case UNAVAILABLE -> unavailable(said, write, cause);
			case DEADLINE_EXCEEDED, CANCELLED, INTERNAL, ABORTED, UNKNOWN ->
				unanswered("The etcd request ended without a response: " + said + ".", write, cause);
			case UNAUTHENTICATED -> rejectedRetryable(
					"etcd requires authentication: " + said + ". Set the user name and password of the etcd client.",
					cause);
			// Also from a connection that was closed under the request.
			case RESOURCE_EXHAUSTED ->
				unanswered("etcd is overloaded: " + said + ". The error is temporary; retry.", write, cause);
			case NOT_FOUND ->
				rejectedRetryable("The etcd lease of this lock has expired or was revoked: " + said + ".", cause);
			default -> rejected("etcd rejected the command: " + said + ".", cause);
		};
	}

	/**
	 * etcd says so before it executes something, and also after it has executed what used
	 * up the last of its space.
	 */
	private StoreException noSpace(String said, boolean write, Throwable cause) {
		String message = "etcd has exceeded its space quota and rejects writes (" + said
				+ "). Compact and defragment it (`etcdctl compact`, `etcdctl defrag`), then run `etcdctl alarm"
				+ " disarm`. Start etcd with --auto-compaction-retention=1h, because it otherwise keeps the history"
				+ " of every lock. Increase --quota-backend-bytes if the quota is too small."
				+ " Held locks can still be renewed and released.";
		return new NoSpaceException(message + " [etcd " + this.servers + "]", write, cause);
	}

	/**
	 * The errors of etcd's rpctypes that an operator can do something about. They come
	 * before anything was executed.
	 */
	private @Nullable StoreException known(String said, Throwable cause) {
		if (said.contains("too many requests")) {
			return rejectedRetryable("etcd has too many pending requests (" + said
					+ "). Its disk cannot keep up with the writes. The error is temporary; retry.", cause);
		}
		if (said.contains("permission denied")) {
			return rejected("The etcd user lacks permissions (" + said
					+ "). Run `etcdctl role grant-permission ROLE readwrite " + this.prefix + " --prefix=true`.",
					cause);
		}
		if (said.contains("authentication failed") || said.contains("user name is empty")
				|| said.contains("authentication is not enabled")) {
			return rejected("etcd rejected the client's credentials (" + said
					+ "). Check the user name and password of the etcd client.", cause);
		}
		if (said.contains("invalid auth token") || said.contains("revision of auth store is old")) {
			return rejectedRetryable("etcd no longer accepts the client's authentication token (" + said
					+ "). The client requests a new token. If the error persists, check the clocks of the etcd"
					+ " members.", cause);
		}
		if (said.contains("too many operations in txn")) {
			return rejected("etcd is configured to allow too few operations in a transaction (" + said
					+ "). Start etcd with --max-txn-ops=128 or more.", cause);
		}
		if (said.contains("corrupt")) {
			return rejected("etcd has detected data corruption (" + said + "). Check `etcdctl alarm list`.", cause);
		}
		return null;
	}

	private StoreException unavailable(String said, boolean write, Throwable cause) {
		for (Throwable next = cause; next != null; next = next.getCause()) {
			if (next instanceof ConnectException) {
				return rejectedRetryable("etcd cannot be reached (" + next.getMessage()
						+ "). Check that it is running and that the endpoints are correct.", cause);
			}
			if (next instanceof SSLHandshakeException || next instanceof NotSslRecordException) {
				return noTls(innermost(next), cause);
			}
			if (next instanceof IOException && said.contains(TLS_UNDER_WAY)) {
				// A server without TLS hangs up. Whether what it says before that arrives
				// is chance.
				return noTls(next.getMessage(), cause);
			}
		}
		if (said.contains("leader changed") || said.contains("no leader") || said.contains("leader failure")
				|| said.contains("not leader") || said.contains("connection lost")) {
			return unanswered("etcd has no leader or cannot reach it (" + said
					+ "). The error is temporary if a majority of the members is running.", write, cause);
		}
		return unanswered("The connection to etcd was lost, or etcd does not respond: " + said + ".", write, cause);
	}

	/**
	 * Finds the reason, such as a certificate that is not trusted.
	 */
	private static @Nullable String innermost(Throwable thrown) {
		String message = thrown.getMessage();
		for (Throwable next = thrown.getCause(); next != null; next = next.getCause()) {
			message = (next.getMessage() != null) ? next.getMessage() : message;
		}
		return message;
	}

	/**
	 * Nothing was sent: commands follow when both sides have agreed upon TLS.
	 */
	private StoreException noTls(@Nullable String said, Throwable cause) {
		return rejectedRetryable("Could not open a TLS connection to etcd" + ((said != null) ? " (" + said + ")" : "")
				+ ". Use https:// in the endpoints only if the server has a certificate, and check that the"
				+ " client trusts that certificate (ssl.bundle).", cause);
	}

	private StoreException rejected(String message, Throwable cause) {
		return StoreFailures.notExecuted(message + " [etcd " + this.servers + "]", cause);
	}

	private StoreException rejectedRetryable(String message, Throwable cause) {
		return StoreFailures.notExecutedRetryable(message + " [etcd " + this.servers + "]", cause);
	}

	private StoreException unanswered(String message, boolean write, Throwable cause) {
		return StoreFailures.noReply(message + " [etcd " + this.servers + "]", write, cause);
	}

	private static Throwable cause(Throwable thrown) {
		Throwable cause = thrown;
		while (cause instanceof CompletionException && cause.getCause() != null) {
			cause = cause.getCause();
		}
		return cause;
	}

	/**
	 * Finds the innermost status: a call that failed since its user could not be
	 * authenticated carries the reason as its cause.
	 */
	private static @Nullable Status status(Throwable thrown) {
		Status status = null;
		for (Throwable next = thrown; next != null; next = next.getCause()) {
			if (next instanceof StatusRuntimeException known) {
				status = known.getStatus();
			}
			else if (next instanceof StatusException known) {
				status = known.getStatus();
			}
		}
		return status;
	}

}
