package io.distributedlock.sample.load;

/**
 * A run of the same product is under way, on this instance or another.
 */
class RunInProgressException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	RunInProgressException(String productId) {
		super("A load test for product '" + productId
				+ "' is already running. Wait until it completes, or choose another product.");
	}

}
