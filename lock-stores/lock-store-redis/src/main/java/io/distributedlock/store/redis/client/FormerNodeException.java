package io.distributedlock.store.redis.client;

/**
 * The connection to a Cluster node failed, and the slot of the call now belongs to
 * another node. A removed node is usually stopped, and Lettuce closes its connection even
 * while commands are unanswered.
 */
public final class FormerNodeException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	public FormerNodeException(Throwable cause) {
		super(cause);
	}

}
