package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

import org.hibernate.SessionEventListener;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * The schemas that entities came from, because PostgreSQL's {@code search_path} can
 * change on one connection. Reading the schema costs a query, so it is recorded only for
 * tables that exist in several schemas.
 */
@SuppressWarnings("serial")
final class EntitySchemas implements SessionEventListener {

	/** A tenant's schema can be created at any time. */
	private static final Duration RECOUNT = Duration.ofMinutes(1);

	private static final Map<EntityPersister, Count> tables = new ConcurrentReferenceHashMap<>();

	private static final SessionLocal<EntitySchemas> sessions = new SessionLocal<>((session) -> new EntitySchemas());

	private final Map<EntityKey, String> origins = new HashMap<>();

	private @Nullable String current;

	private int statementsSinceLoad;

	static void record(SessionImplementor session, EntityPersister type, Object id) {
		EntitySchemas own = (session.getJdbcServices().getDialect() instanceof PostgreSQLDialect
				&& session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()
				&& isAmbiguous(session, type)) ? sessions.obtain(session) : null;
		if (own == null) {
			return;
		}
		// A statement that has loaded no such entity may have selected another schema.
		if (own.current == null || own.statementsSinceLoad > 1) {
			own.current = HibernateSessions.hasPhysicalConnection(session) ? schema(session) : null;
		}
		own.statementsSinceLoad = 0;
		PersistenceContext context = session.getPersistenceContext();
		if (own.origins.size() / 2 > context.getNumberOfManagedEntities()) {
			own.origins.keySet().removeIf((key) -> !context.containsEntity(key));
		}
		if (own.current != null) {
			own.origins.put(session.generateEntityKey(id, type), own.current);
		}
	}

	/** Rejects a session with an entity that its connection can no longer reach. */
	static void verify(SessionImplementor session, ReloadReport report) {
		EntitySchemas own = sessions.find(session);
		if (own != null) {
			String current = schema(session);
			own.current = current;
			own.origins.forEach((key, origin) -> {
				if (!origin.equals(current) && session.getPersistenceContext().containsEntity(key)) {
					throw report.otherSchema(key, origin, current);
				}
			});
		}
	}

	private static String schema(SessionImplementor session) {
		try {
			return String.valueOf(connection(session).getSchema());
		}
		catch (SQLException ex) {
			throw session.getJdbcServices().getSqlExceptionHelper().convert(ex, "Unable to read the current schema");
		}
	}

	private static boolean isAmbiguous(SessionImplementor session, EntityPersister type) {
		Count count = tables.get(type);
		if ((count == null || !count.several() && System.nanoTime() - count.time() > RECOUNT.toNanos())
				&& HibernateSessions.hasPhysicalConnection(session)) {
			// With Hibernate's multi-tenancy, a session cannot change its tenant.
			count = new Count(HibernateSessions.dataSource(session) != null && countTables(session, type) > 1,
					System.nanoTime());
			tables.put(type, count);
		}
		return count != null && count.several();
	}

	private static int countTables(SessionImplementor session, EntityPersister type) {
		String mapped = type.getMappedTableDetails().getTableName();
		String name = mapped.startsWith("\"") ? mapped.replace("\"", "") : mapped.toLowerCase(Locale.ROOT);
		try (ResultSet rows = connection(session).getMetaData().getTables(null, null, name.replace("_", "\\_"), null)) {
			return !rows.next() ? 0 : (rows.next() ? 2 : 1);
		}
		catch (SQLException ex) {
			throw session.getJdbcServices().getSqlExceptionHelper().convert(ex, "Unable to look up the table " + name);
		}
	}

	// Unlike doWork, this cannot release the connection during a load.
	private static Connection connection(SessionImplementor session) {
		return session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
	}

	@Override
	public void jdbcPrepareStatementStart() {
		this.statementsSinceLoad++;
	}

	@Override
	public void transactionCompletion(boolean successful) {
		this.current = null;
	}

	private record Count(boolean several, long time) {
	}

	/** Records the schemas of new entities. */
	static final class Inserts implements PostInsertEventListener {

		@Override
		public void onPostInsert(PostInsertEvent event) {
			// The type of the event's session differs between Hibernate's versions.
			if (HibernateObserver.isRecording()) {
				SessionLocal.boundSessions()
					.filter((session) -> session.getPersistenceContext().isEntryFor(event.getEntity()))
					.forEach((session) -> record(session, event.getPersister(), event.getId()));
			}
		}

		@Override
		public boolean requiresPostCommitHandling(EntityPersister type) {
			return false;
		}

	}

}
