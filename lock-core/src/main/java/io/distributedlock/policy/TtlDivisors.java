package io.distributedlock.policy;

/**
 * The divisors by which the library derives periods from a ttl. The periods depend on
 * each other, and {@code TtlDivisorsTests} states how.
 */
public final class TtlDivisors {

	/** A lock is renewed after this part of its ttl. */
	public static final int RENEWAL = 3;

	/** A command times out after at most this part of the ttl. */
	public static final int COMMAND_TIMEOUT = 6;

	/** A failed renewal is repeated after at most this part of the ttl. */
	public static final int RENEWAL_RETRY = 9;

	/** A holder that has not renewed for this part of the ttl is shown as overdue. */
	public static final int OVERDUE = 2;

	/** A lock passes to another local caller only while this part of its ttl remains. */
	public static final int HANDOFF = 2;

	/** A leader steps down when only this part of the ttl remains. */
	public static final int LEADER_MARGIN = 3;

	/** A pause or a command timeout above this part of the ttl causes a warning. */
	public static final int WARNING = 3;

	private TtlDivisors() {
	}

}
