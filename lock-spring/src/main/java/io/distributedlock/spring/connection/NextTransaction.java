package io.distributedlock.spring.connection;

import java.util.Objects;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * The transaction that a locked method begins directly after its acquisition.
 */
public enum NextTransaction {

	/** The critical section may use the thread's session, or no database at all. */
	UNKNOWN,

	/** The transaction uses the thread's session, and needs its connection. */
	SAME_SESSION,

	/** The transaction follows a finished one, whose session it does not use. */
	NEW_SESSION;

	private static final ThreadLocal<@Nullable NextTransaction> CURRENT = new ThreadLocal<>();

	/** Returns the transaction that follows the acquisition of the calling thread. */
	public static NextTransaction current() {
		return Objects.requireNonNullElse(CURRENT.get(), UNKNOWN);
	}

	/** Runs an acquisition that this transaction follows. */
	public <T extends @Nullable Object> T follows(Supplier<T> acquisition) {
		NextTransaction outer = CURRENT.get();
		CURRENT.set(this);
		try {
			return acquisition.get();
		}
		finally {
			CURRENT.set(outer);
		}
	}

}
