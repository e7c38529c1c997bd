package io.distributedlock;

import java.time.Duration;
import java.util.Locale;
import java.util.function.Function;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * The lock was not had: contention, not an outage. It has no stack trace, since a flash
 * sale throws it in masses and the message says it all.
 */
public class LockNotAcquiredException extends LockException {

	private static final long serialVersionUID = 1L;

	// Null if Mockito has instantiated the class without a constructor.
	private final @Nullable Reason reason;

	private final @Nullable String holder;

	private final boolean earlierCallCompleted;

	private final transient @Nullable Function<Locale, @Nullable String> userMessage;

	/**
	 * Makes the exception.
	 * @param key which lock
	 * @param reason why it was not had
	 * @param waited how long the caller waited
	 * @param detail who is in the way, or an empty text
	 */
	public LockNotAcquiredException(LockKey key, Reason reason, Duration waited, String detail) {
		this(key, reason, waited, detail, null);
	}

	/**
	 * Makes the exception of a caller that knows the holder.
	 * @param key which lock
	 * @param reason why it was not had
	 * @param waited how long the caller waited
	 * @param detail who is in the way, or an empty text
	 * @param holder see {@link #holder()}
	 */
	public LockNotAcquiredException(LockKey key, Reason reason, Duration waited, String detail,
			@Nullable String holder) {
		this(key, reason, waited, detail, holder, false);
	}

	/**
	 * Creates an exception that can report a kept key.
	 * @param key the lock
	 * @param reason why it was not acquired
	 * @param waited how long the caller waited
	 * @param detail describes the holder or other cause, or is empty
	 * @param holder see {@link #holder()}
	 * @param earlierCallCompleted see {@link #earlierCallCompleted()}
	 */
	public LockNotAcquiredException(LockKey key, Reason reason, Duration waited, String detail, @Nullable String holder,
			boolean earlierCallCompleted) {
		super(key, message(key, reason, waited, detail), null, false);
		this.earlierCallCompleted = earlierCallCompleted;
		this.holder = Printable.ofNullable(holder);
		this.reason = reason;
		this.userMessage = null;
	}

	private LockNotAcquiredException(LockNotAcquiredException original,
			Function<Locale, @Nullable String> userMessage) {
		super(original.key(), original.getMessage(), null, false);
		this.earlierCallCompleted = original.earlierCallCompleted;
		this.holder = original.holder;
		this.reason = original.reason;
		this.userMessage = userMessage;
	}

	private static String message(LockKey key, Reason reason, Duration waited, String detail) {
		String what = switch (reason) {
			case BUSY -> "was not acquired: it is in use and the caller does not wait";
			case TIMED_OUT -> "was not acquired within the wait time of " + waited.toMillis() + "ms";
			case INTERRUPTED -> "was not acquired: the thread was interrupted after " + waited.toMillis() + "ms";
			case PREDICTED_TIMEOUT -> "was not acquired: too many callers are waiting";
			case SHUTTING_DOWN -> "was not acquired: this instance is shutting down";
		};
		return "Lock '" + key.toDisplayString() + "' " + what + (detail.isEmpty() ? "" : " (" + detail + ")");
	}

	/**
	 * Returns why the lock was not had.
	 * @return the reason
	 */
	public Reason reason() {
		return (this.reason != null) ? this.reason : Reason.BUSY;
	}

	/**
	 * Returns who had the lock, for people to read.
	 * @return another instance, an owner of this one, or null if that is not known
	 */
	public @Nullable String holder() {
		return this.holder;
	}

	/**
	 * Returns whether the key is unavailable only because an earlier call, by any caller,
	 * has completed and left it locked. With {@code keepFor}, that call succeeded or
	 * committed. With {@code minHold}, it may also have failed.
	 * @return true if that is known; false if another call may still be running, or if
	 * all permits of a semaphore are in use
	 */
	public boolean earlierCallCompleted() {
		return this.earlierCallCompleted;
	}

	/**
	 * Returns the {@code message} of {@code @DistributedLock}, which is meant for the end
	 * user. {@link #getMessage()} is meant for the log.
	 * @param locale the user's locale
	 * @return the text; null if the annotation has none, if the reason is neither
	 * {@code BUSY} nor {@code TIMED_OUT}, or after deserialization
	 */
	public @Nullable String userMessage(Locale locale) {
		return (this.userMessage != null) ? this.userMessage.apply(locale) : null;
	}

	/**
	 * Returns a copy of this exception with a {@linkplain #userMessage message for the
	 * end user}.
	 * @param userMessage returns the text in a locale
	 * @return the copy
	 */
	public LockNotAcquiredException withUserMessage(Function<Locale, @Nullable String> userMessage) {
		return new LockNotAcquiredException(this, userMessage);
	}

	/**
	 * Why a lock was not had.
	 */
	public enum Reason {

		/** Somebody else holds it, and the caller did not want to wait. */
		BUSY,

		/** Somebody else held it for the whole wait time. */
		TIMED_OUT,

		/**
		 * With {@code shed = true}: too many wait already, so that this caller could
		 * probably not be served within its wait time. It was refused at once. Also used
		 * when this instance has more waiting callers than it or its store can serve.
		 */
		PREDICTED_TIMEOUT,

		/** The waiting thread was interrupted; its interrupt flag is set again. */
		INTERRUPTED,

		/** This instance no longer admits callers. */
		SHUTTING_DOWN

	}

}
