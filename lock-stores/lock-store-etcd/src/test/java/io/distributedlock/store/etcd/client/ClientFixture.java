package io.distributedlock.store.etcd.client;

import java.time.Duration;

import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.testsupport.exclusion.Fields;

/**
 * Sessions and answers without an etcd.
 */
public final class ClientFixture {

	private ClientFixture() {
	}

	/**
	 * Makes a session for things that last 10 s, which has just been opened.
	 */
	public static Session session() {
		long now = System.nanoTime();
		return new Session(10, 7, KeyLayout.bytes("marker"), 1, now + 12_000_000_000L, now);
	}

	/**
	 * Lowers the time for which the etcd lease of a session is known to live.
	 */
	public static void leaveTime(Session session, Duration time) {
		Fields.write(session, "aliveUntil", System.nanoTime() + time.toNanos());
	}

	/**
	 * Answers a request as if all that it demands were so.
	 */
	public static void answer(Request request) {
		request.answered(new Request.Answer(true, null, 5));
	}

}
