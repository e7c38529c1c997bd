package io.distributedlock.application.readme;

/**
 * What the example throws when nothing is left.
 */
public class SoldOutException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	public SoldOutException(String productId) {
		super(productId);
	}

}
