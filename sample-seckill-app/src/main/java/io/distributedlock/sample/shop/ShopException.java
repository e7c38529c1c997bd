package io.distributedlock.sample.shop;

import java.time.Duration;

/**
 * The shop refuses. Without a stack trace: a flash sale refuses in masses.
 */
public abstract sealed class ShopException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	private ShopException(String message) {
		super(message, null, false, false);
	}

	/** There is no such product. */
	static final class UnknownProduct extends ShopException {

		private static final long serialVersionUID = 1L;

		UnknownProduct(String productId) {
			super("Product '" + productId + "' does not exist. Set its stock first: PUT /api/products/" + productId);
		}

	}

	/** Nothing is left. */
	public static final class SoldOut extends ShopException {

		private static final long serialVersionUID = 1L;

		/**
		 * Makes the exception.
		 * @param productId which product
		 */
		public SoldOut(String productId) {
			super("Product '" + productId + "' is sold out.");
		}

	}

	/** One to a customer. */
	public static final class BoughtAlready extends ShopException {

		private static final long serialVersionUID = 1L;

		/**
		 * Makes the exception.
		 * @param productId which product
		 * @param userId who has bought it
		 */
		public BoughtAlready(String productId, String userId) {
			super("User '" + userId + "' has already bought product '" + productId + "'.");
		}

	}

	/** The database has seen a later holder of the lock. */
	public static final class StaleToken extends ShopException {

		private static final long serialVersionUID = 1L;

		/**
		 * Makes the exception.
		 * @param message which lock and token, for the log
		 */
		public StaleToken(String message) {
			super(message);
		}

	}

	/** Something that the request names is not there. */
	public static final class NotFound extends ShopException {

		private static final long serialVersionUID = 1L;

		/**
		 * Makes the exception.
		 * @param what its kind
		 * @param id its id
		 */
		public NotFound(String what, String id) {
			super("Could not find " + what + " '" + id + "'.");
		}

	}

	/** The id belongs to another request. */
	public static final class IdReused extends ShopException {

		private static final long serialVersionUID = 1L;

		/**
		 * Makes the exception.
		 * @param id the id
		 */
		public IdReused(String id) {
			super("The id '" + id + "' was already used for a different request. Use a new id.");
		}

	}

	/** The user has reached the rate limit. */
	public static final class TooManyRequests extends ShopException {

		private static final long serialVersionUID = 1L;

		private final Duration window;

		/**
		 * Makes the exception.
		 * @param requests how many are admitted
		 * @param window in which time
		 */
		public TooManyRequests(int requests, Duration window) {
			super("The rate limit of " + requests + " requests in " + window.toSeconds() + " s was exceeded.");
			this.window = window;
		}

		Duration window() {
			return this.window;
		}

	}

}
