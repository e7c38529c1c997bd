package io.distributedlock.spi.internal;

import java.time.Duration;

import io.distributedlock.spi.StoreException;

/**
 * Reports an acquisition that met a server which grants nothing for a moment, so that
 * holders can restore their locks, or whose vote was split and must be repeated. This is
 * neither contention nor an outage. Every caller waits for the end of the pause,
 * regardless of its wait time.
 */
public final class StorePausedException extends StoreException {

	/** How long pauses that follow each other can delay a caller beyond its wait time. */
	public static final Duration LONGEST_DELAY = Duration.ofSeconds(10);

	private static final long serialVersionUID = 1L;

	private final Duration remaining;

	public StorePausedException(String message, Duration remaining) {
		this(message, remaining, false);
	}

	private StorePausedException(String message, Duration remaining, boolean mayHaveExecuted) {
		super(message, mayHaveExecuted, true, null);
		this.remaining = remaining;
	}

	/**
	 * Returns when the pause ends.
	 * @return the time that remained when the server replied
	 */
	public Duration remaining() {
		return this.remaining;
	}

	StorePausedException afterLostReply() {
		return new StorePausedException(String.valueOf(getMessage()), this.remaining, true);
	}

}
