package io.distributedlock.store.redis.operation;

import io.distributedlock.spi.AttemptId;

/**
 * The record of a held lock, as one Redlock server stores it.
 *
 * @param attempt the holder
 * @param content the first and the last token (16 digits each), followed by the instance
 */
public record HolderRecord(AttemptId attempt, String content) {

	private static final int TOKEN_DIGITS = 16;

	/**
	 * Returns the last token of the holder's block.
	 */
	public long lastToken() {
		return Long.parseLong(this.content, TOKEN_DIGITS, 2 * TOKEN_DIGITS, 10);
	}

	long firstToken() {
		return Long.parseLong(this.content, 0, TOKEN_DIGITS, 10);
	}

	/** Returns the number of tokens from the first to the last. */
	long tokens() {
		return lastToken() - firstToken() + 1;
	}

	String text() {
		return LeaseOperation.HEAD + this.attempt + this.content;
	}

}
