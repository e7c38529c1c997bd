package io.distributedlock.store.zookeeper.session;

import java.time.Duration;

import io.distributedlock.testsupport.exclusion.Fields;

/**
 * Puts a session into states that otherwise take a long outage.
 */
public final class SessionFixture {

	private SessionFixture() {
	}

	/** Lets the last known heartbeat be half of the session's timeout ago. */
	public static void stall(Session session) {
		lifetime(session).connected(System.nanoTime() - session.timeout().toNanos() / 2);
	}

	/** Adds a heartbeat that counts only for writes that are sent from now on. */
	public static void recover(Session session, Duration tick) {
		long heartbeat = System.nanoTime() - tick.toNanos() * 3 / 4;
		lifetime(session).answered(heartbeat, heartbeat);
	}

	/** Marks the session as expired, without notifying its locks yet. */
	public static void end(Session session) {
		session.end();
	}

	private static SessionLifetime lifetime(Session session) {
		return Fields.read(session, "lifetime", SessionLifetime.class);
	}

}
