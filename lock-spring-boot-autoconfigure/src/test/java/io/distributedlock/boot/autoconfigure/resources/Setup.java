package io.distributedlock.boot.autoconfigure.resources;

/**
 * A store and one of its clients. The cells of a setup share the servers and the JVM.
 */
record Setup(Store store, Client client) {

	@Override
	public String toString() {
		return this.store + "-" + this.client;
	}

}
