package io.distributedlock.store.jdbc.signal;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;

import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Signal;
import io.distributedlock.store.jdbc.sql.MessageTable.Message;
import io.distributedlock.store.jdbc.sql.Sql;

/**
 * What JVMs tell each other over PostgreSQL's {@code NOTIFY}, each on a channel of its
 * own.
 * <p>
 * All of it is sent in transactions of its own, which do not wait for the disk. From the
 * beginning of its commit to the end, a transaction that notifies keeps out every other
 * one that does, on the whole server; that of a lock, which waits for the disk, would
 * make handoffs of all keys wait for each other.
 */
final class Notifications {

	/** What messages of other JVMs begin with, unlike signals. */
	private static final String MESSAGE = "m";

	private static final int HEAD_OF_SIGNAL = 23;

	private static final String SEND = "SELECT set_config('synchronous_commit', 'off', true), pg_notify(c, m)"
			+ " FROM unnest(?::VARCHAR[], ?::VARCHAR[]) AS s (c, m)";

	private Notifications() {
	}

	/**
	 * Names of channels are short, so that this is a hash. That of the table is the
	 * configured one, which all JVMs have in common.
	 */
	static String channel(TableNames names, String instance) {
		try {
			byte[] digest = MessageDigest.getInstance("SHA-256")
				.digest((names.given() + ":" + instance).getBytes(StandardCharsets.UTF_8));
			return "lock_" + HexFormat.of().formatHex(digest, 0, 20);
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("Every Java platform has SHA-256", ex);
		}
	}

	/**
	 * Returns the statement that tells JVMs what happened to their locks.
	 */
	static Sql signals(TableNames names, List<Signal> signals) {
		return Sql.of(SEND, signals.stream().map((signal) -> channel(names, signal.instance())).toArray(),
				signals.stream().map((signal) -> signal.kind() + signal.attempt() + signal.key()).toArray());
	}

	/**
	 * Sends messages of JVMs to each other.
	 */
	static void sendMessages(Connection connection, TableNames names, List<Message> messages) throws SQLException {
		send(connection, messages.stream().map((message) -> channel(names, message.instance())).toArray(),
				messages.stream().map((message) -> MESSAGE + message.text()).toArray());
	}

	/**
	 * Sends a text that has no meaning.
	 */
	static void send(Connection connection, String channel, String text) throws SQLException {
		send(connection, new Object[] { channel }, new Object[] { text });
	}

	private static void send(Connection connection, Object[] channels, Object[] texts) throws SQLException {
		try (PreparedStatement statement = Sql.of(SEND, channels, texts).prepare(connection)) {
			statement.execute();
		}
	}

	/**
	 * Hands on what came.
	 */
	static void receive(String text, Signals signals) {
		if (text.startsWith(MESSAGE)) {
			signals.message(text.substring(MESSAGE.length()));
		}
		else if (text.length() > HEAD_OF_SIGNAL) {
			String attempt = text.substring(1, HEAD_OF_SIGNAL);
			// Versions to come may know other kinds.
			if (text.charAt(0) == Signal.RESERVED) {
				signals.reserved(text.substring(HEAD_OF_SIGNAL), attempt);
			}
			else if (text.charAt(0) == Signal.REVOKED) {
				signals.revoked(attempt);
			}
			else if (text.charAt(0) == Signal.WAITED) {
				signals.waited(attempt);
			}
		}
	}

}
