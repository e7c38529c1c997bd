package io.distributedlock.store.zookeeper.session;

import io.distributedlock.concurrent.Futures;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.text.Printable;
import org.apache.zookeeper.KeeperException.Code;

/**
 * What ZooKeeper and its client say, in words for the person who has to act.
 */
public final class Failures {

	private final String address;

	Failures(String address) {
		this.address = address;
	}

	public StoreException of(Code code) {
		return switch (code) {
			case CONNECTIONLOSS, OPERATIONTIMEOUT,
					REQUESTTIMEOUT ->
				unknown("The connection to ZooKeeper was lost before the reply arrived."
						+ " The client reconnects automatically. If the error persists, check that a majority of"
						+ " the servers is running.");
			case SESSIONEXPIRED, SESSIONMOVED, SESSIONCLOSEDREQUIRESASLAUTH ->
				unknown("The ZooKeeper session has ended, and this instance has lost the locks that it held in"
						+ " that session. A new session is being opened.");
			case NOAUTH ->
				refused("ZooKeeper denied access to the lock nodes. They were probably created with a different"
						+ " authorization or without one. Configure the same authorization as in the other"
						+ " applications, or use a dedicated namespace.");
			case AUTHFAILED, INVALIDACL -> refused("ZooKeeper rejected the authorization (" + code
					+ "). Correct the scheme and credentials of the lock store.");
			case NOTREADONLY ->
				later("The ZooKeeper server is read-only because it cannot reach a majority of its ensemble.");
			case QUOTAEXCEEDED ->
				refused("ZooKeeper rejected the command because the quota of the lock namespace is exceeded."
						+ " Increase it with setquota.");
			case UNIMPLEMENTED -> refused("The ZooKeeper server does not support an operation that locks require."
					+ " Use ZooKeeper 3.6 or later.");
			case THROTTLEDOP -> later("ZooKeeper is overloaded and rejected the command.");
			default -> StoreFailures.outcomeUnknownRetryable(withAddress("ZooKeeper returned " + code + "."), null);
		};
	}

	public StoreException timedOut(boolean sent) {
		return StoreFailures.noReply(withAddress(sent ? "ZooKeeper did not respond in time."
				: "The command was not sent in time, because there was no connection to ZooKeeper or earlier"
						+ " commands for this key received no reply. Check that a majority of the servers is running."),
				sent, null);
	}

	public StoreException closed(boolean sent) {
		return StoreFailures.closed(withAddress("The ZooKeeper lock store is closed."), sent);
	}

	public StoreException stalled() {
		return unknown("This instance or its connection to ZooKeeper has stalled, so the session may expire before"
				+ " the ttl does. The error is temporary; retry.");
	}

	public StoreException tooMany() {
		return later("The lock has more waiting callers, read locks or permits than fit in a ZooKeeper node."
				+ " Reduce the number of callers that wait for one fair lock or semaphore, or increase the"
				+ " system property jute.maxbuffer (1 MB by default) on the servers and in all applications.");
	}

	public StoreException tooManyRecords(String keyId, int records) {
		return refused("The lock '" + Printable.ofId(keyId)
				+ "' was not acquired because ZooKeeper stores too many keys in their minimum-hold period."
				+ " The lock's bucket, one of 256, has " + records + " records and could not be listed if it had more."
				+ " Held locks and existing minimum-hold periods are not affected."
				+ " Shorten keepFor and minHold or the keys, move these locks to another store, or increase"
				+ " the system property jute.maxbuffer (1 MB by default) on the servers and in all" + " applications.");
	}

	public StoreException unexpected(Throwable thrown) {
		Throwable cause = Futures.cause(thrown);
		if (cause instanceof StoreException known) {
			return known.getMessage().contains(this.address) ? known
					: StoreFailures.reworded(known, withAddress(known.getMessage()), known.getCause());
		}
		return StoreFailures.outcomeUnknown(withAddress("The lock store failed: " + cause + "."), cause);
	}

	public StoreException unknown(String message) {
		return StoreFailures.outcomeUnknownRetryable(withAddress(message), null);
	}

	private StoreException later(String message) {
		return StoreFailures.notExecutedRetryable(withAddress(message), null);
	}

	StoreException refused(String message) {
		return StoreFailures.notExecuted(withAddress(message), null);
	}

	private String withAddress(String message) {
		return message + " [servers " + this.address + "]";
	}

}
