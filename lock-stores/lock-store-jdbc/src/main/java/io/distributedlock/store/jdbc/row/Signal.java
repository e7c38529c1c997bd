package io.distributedlock.store.jdbc.row;

/**
 * What a JVM is to be told after the commit.
 *
 * @param kind reserved, revoked or waited
 * @param instance whom to tell
 * @param attempt what it is about
 * @param key id of the lock
 */
public record Signal(char kind, String instance, String attempt, String key) {

	public static final char RESERVED = 'r';

	public static final char REVOKED = 'x';

	/** A held lock has its first waiter. */
	public static final char WAITED = 'w';

}
