package io.distributedlock.spi.options;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.regex.Pattern;

import io.distributedlock.text.Printable;

/**
 * The options that all stores have, checked: how a JVM is called in a store, how long a
 * lock and a place in the queue are kept for somebody who is silent, and how long an
 * answer may take. For builders of stores.
 */
public final class StoreOptions {

	/** The shortest time that a store may be told to wait for anything. */
	public static final Duration SHORTEST = Duration.ofMillis(10);

	private static final Pattern INSTANCE_ID = Pattern.compile("[A-Za-z0-9._-]{1,128}");

	/** How often a waiting JVM shows itself while its entry lives. */
	private static final int SIGNS_OF_LIFE = 3;

	private final String instanceId;

	private final Duration reservation;

	private final Duration queueEntryTtl;

	private final Duration commandTimeout;

	private StoreOptions(String instanceId, Duration reservation, Duration queueEntryTtl, Duration commandTimeout) {
		this.instanceId = checkInstanceId(instanceId);
		this.reservation = checkNotTooShort("reservation", reservation);
		this.queueEntryTtl = checkNotTooShort("queue entry ttl", queueEntryTtl);
		this.commandTimeout = checkNotTooShort("command timeout", commandTimeout);
	}

	/**
	 * Returns what holds where nobody says anything: a {@linkplain #newInstanceId() new
	 * instance id}, a reservation of 1 s, a queue entry ttl of three re-checks or 1.2 s,
	 * and a command timeout of 1 s.
	 * @return the options
	 */
	public static StoreOptions defaults() {
		return new StoreOptions(newInstanceId(), Duration.ofSeconds(1), Duration.ofMillis(400L * SIGNS_OF_LIFE),
				Duration.ofSeconds(1));
	}

	/**
	 * Returns the name of this JVM in the store. No two stores may have the same at the
	 * same time.
	 * @return the instance id
	 */
	public String instanceId() {
		return this.instanceId;
	}

	/**
	 * Returns how long a released lock is kept for the waiting JVM whose turn it is.
	 * @return the reservation
	 */
	public Duration reservation() {
		return this.reservation;
	}

	/**
	 * Returns how long a waiting JVM that does not show itself keeps its place.
	 * @return the queue entry ttl
	 */
	public Duration queueEntryTtl() {
		return this.queueEntryTtl;
	}

	/**
	 * Returns how long commands that bring no timeout of their own wait for an answer.
	 * @return the command timeout
	 */
	public Duration commandTimeout() {
		return this.commandTimeout;
	}

	/**
	 * Returns options that differ in the instance id.
	 * @param instanceId 1 to 128 letters, digits, dots, hyphens and underscores
	 * @return the new options
	 * @throws IllegalArgumentException if it is anything else
	 */
	public StoreOptions withInstanceId(String instanceId) {
		return new StoreOptions(instanceId, this.reservation, this.queueEntryTtl, this.commandTimeout);
	}

	/**
	 * Returns options that differ in the reservation.
	 * @param reservation {@link #SHORTEST} or more
	 * @return the new options
	 * @throws IllegalArgumentException if it is less
	 */
	public StoreOptions withReservation(Duration reservation) {
		return new StoreOptions(this.instanceId, reservation, this.queueEntryTtl, this.commandTimeout);
	}

	/**
	 * Returns options that differ in the queue entry ttl.
	 * @param queueEntryTtl {@link #SHORTEST} or more
	 * @return the new options
	 * @throws IllegalArgumentException if it is less
	 */
	public StoreOptions withQueueEntryTtl(Duration queueEntryTtl) {
		return new StoreOptions(this.instanceId, this.reservation, queueEntryTtl, this.commandTimeout);
	}

	/**
	 * Returns options that differ in the command timeout.
	 * @param commandTimeout {@link #SHORTEST} or more
	 * @return the new options
	 * @throws IllegalArgumentException if it is less
	 */
	public StoreOptions withCommandTimeout(Duration commandTimeout) {
		return new StoreOptions(this.instanceId, this.reservation, this.queueEntryTtl, commandTimeout);
	}

	/**
	 * Makes a name for this JVM that no other store object has.
	 * @return made of the host's name (the variable {@code HOSTNAME}), the process and
	 * chance
	 */
	public static String newInstanceId() {
		String host = System.getenv("HOSTNAME");
		String readable = (host != null) ? host.replaceAll("[^A-Za-z0-9._-]", "_") : "jvm";
		byte[] random = new byte[6];
		new SecureRandom().nextBytes(random);
		return readable.substring(0, Math.min(readable.length(), 40)) + "-" + ProcessHandle.current().pid() + "-"
				+ Base64.getUrlEncoder().encodeToString(random);
	}

	/**
	 * Checks the name of a JVM.
	 * @param instanceId 1 to 128 letters, digits, dots, hyphens and underscores
	 * @return the same
	 * @throws IllegalArgumentException if it is anything else
	 */
	public static String checkInstanceId(String instanceId) {
		if (!INSTANCE_ID.matcher(instanceId).matches()) {
			throw new IllegalArgumentException("The instance id '" + Printable.of(instanceId)
					+ "' is invalid. Use 1 to 128 letters, digits, dots, hyphens and underscores.");
		}
		return instanceId;
	}

	/**
	 * Checks that a time is long enough to be meant.
	 * @param what what it is the time of, for the message
	 * @param duration the time
	 * @return the same
	 * @throws IllegalArgumentException if it is below {@link #SHORTEST}
	 */
	public static Duration checkNotTooShort(String what, Duration duration) {
		if (duration.compareTo(SHORTEST) < 0) {
			throw new IllegalArgumentException("The " + what + " of " + duration.toMillis()
					+ " ms is too short. Use at least " + SHORTEST.toMillis() + " ms.");
		}
		return duration;
	}

}
