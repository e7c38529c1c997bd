package io.distributedlock.store.jdbc.database;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import org.slf4j.LoggerFactory;

/**
 * Borrows the next {@link Reserve} in the background, so that its owner can keep the
 * current one while the pool is full. One request can time out repeatedly in a long
 * queue, so several wait at different positions. Only the owner calls these methods.
 */
public final class NextSession {

	/** No request is added while this many threads of the store wait for the pool. */
	private static final int MAX_BORROWERS = 80;

	private static final Duration SPACING = Duration.ofSeconds(3);

	private final Sessions sessions;

	private final Duration timeout;

	private CompletableFuture<Session> next = new CompletableFuture<>();

	private long requestAt = System.nanoTime();

	public NextSession(Sessions sessions, Duration timeout) {
		this.sessions = sessions;
		this.timeout = timeout;
	}

	/** Requests a session, and returns whether it has arrived. */
	public boolean request() {
		CompletableFuture<Session> result = this.next;
		if (!result.isDone() && System.nanoTime() - this.requestAt >= 0 && this.sessions.borrowers() < MAX_BORROWERS) {
			this.requestAt = System.nanoTime() + SPACING.toNanos();
			OwnThread.start(Thread.currentThread().getName() + "-next", () -> borrow(result));
		}
		return result.isDone();
	}

	private void borrow(CompletableFuture<Session> result) {
		try {
			Session session = this.sessions.openForUpkeep(this.timeout);
			if (!result.complete(session)) {
				session.close();
			}
		}
		catch (SQLException | RuntimeException ex) {
			LoggerFactory.getLogger(NextSession.class).debug("The pool provided no connection for the reserve", ex);
		}
	}

	/** Returns the session that has arrived, or waits for another one. */
	public Session take() throws SQLException {
		CompletableFuture<Session> result = detach();
		return result.cancel(false) ? this.sessions.openForUpkeep(this.timeout) : result.join();
	}

	public void cancel() {
		detach().thenAccept(Session::close);
	}

	private CompletableFuture<Session> detach() {
		CompletableFuture<Session> result = this.next;
		this.next = new CompletableFuture<>();
		this.requestAt = System.nanoTime();
		return result;
	}

}
