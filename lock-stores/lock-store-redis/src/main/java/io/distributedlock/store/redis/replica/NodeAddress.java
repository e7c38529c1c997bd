package io.distributedlock.store.redis.replica;

/**
 * The address of a Cluster node, as the Cluster announces it.
 *
 * @param host the host name or IP address
 * @param port the port
 */
record NodeAddress(String host, int port) {

	/** Stands for the only primary outside a Cluster. */
	static final NodeAddress STANDALONE = new NodeAddress("", 0);

	/**
	 * Returns the target of a MOVED or ASK error that this node has sent.
	 */
	NodeAddress target(String redirection) {
		int colon = redirection.lastIndexOf(':');
		String target = redirection.substring(redirection.lastIndexOf(' ') + 1, colon);
		return new NodeAddress(target.isEmpty() ? this.host : target,
				Integer.parseInt(redirection.substring(colon + 1)));
	}

	@Override
	public String toString() {
		return this.host + ':' + this.port;
	}

}
