package io.distributedlock.benchmarks.plan;

import java.util.Locale;

/**
 * A library on a client.
 *
 * @param library the code that implements the lock
 * @param client the client that sends its commands
 * @param twin whether this is a second copy of a contender, which shows the noise
 */
public record Contender(Library library, Client client, boolean twin) {

	/**
	 * Creates a contender that is not a twin.
	 */
	public static Contender of(Library library, Client client) {
		return new Contender(library, client, false);
	}

	/**
	 * Returns the name on the command line, such as {@code ours-jedis}.
	 */
	public String id() {
		String suffix = (this.client != Client.DEFAULT) ? "-" + this.client.name().toLowerCase(Locale.ROOT) : "";
		return this.library.id() + suffix + (this.twin ? "-twin" : "");
	}

	/**
	 * Returns the name in tables and charts.
	 */
	public String title() {
		return this.library.title() + this.client.suffix + (this.twin ? ", second copy" : "");
	}

	/**
	 * The client that sends a contender's commands.
	 */
	public enum Client {

		/** Lettuce. */
		LETTUCE(" (Lettuce)"),

		/** Jedis. */
		JEDIS(" (Jedis)"),

		/** One blocking socket for each thread. */
		SOCKET(" (blocking socket)"),

		/** The only client that the library has for the server. */
		DEFAULT("");

		private final String suffix;

		Client(String suffix) {
			this.suffix = suffix;
		}

	}

}
