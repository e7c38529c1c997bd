package io.distributedlock.spring.persistence;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.HibernateSessions;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A value for each open session. Only the thread that uses a session accesses its value.
 *
 * @param <T> the type of the values
 */
final class SessionLocal<T> {

	private final Map<Object, T> values = new ConcurrentHashMap<>();

	private final Function<SessionImplementor, T> factory;

	SessionLocal(Function<SessionImplementor, T> factory) {
		this.factory = factory;
	}

	/** Returns the sessions that a lock affects. Spring closes them reliably. */
	static Stream<SessionImplementor> boundSessions() {
		return List.copyOf(TransactionSynchronizationManager.getResourceMap().values())
			.stream()
			.map(HibernateSessions::find)
			.filter(Objects::nonNull);
	}

	boolean isEmpty() {
		return this.values.isEmpty();
	}

	@Nullable T find(Object session) {
		return this.values.get(session);
	}

	/** Returns null if the session has no value and is not bound to the thread. */
	@SuppressWarnings("serial")
	@Nullable T obtain(SessionImplementor session) {
		if (find(session) == null && boundSessions().anyMatch(session::equals)) {
			T value = this.factory.apply(session);
			if (value instanceof SessionEventListener listener) {
				session.addEventListeners(listener);
			}
			session.addEventListeners(new SessionEventListener() {
				@Override
				public void end() {
					SessionLocal.this.values.remove(session);
				}
			});
			this.values.put(session, value);
		}
		return find(session);
	}

}
