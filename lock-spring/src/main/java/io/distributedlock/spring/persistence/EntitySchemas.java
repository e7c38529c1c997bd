package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

import io.distributedlock.spring.connection.HibernateSessions;
import org.hibernate.SessionEventListener;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.exception.SQLGrammarException;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * The schemas that entities came from, because PostgreSQL's {@code search_path} can
 * change on one connection. Reading the schema costs a query, so it is recorded only for
 * entities that the tables of several schemas could contain.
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

	/** Returns whether a comparison must also select the current schema. */
	static boolean isRecorded(SessionImplementor session) {
		return sessions.find(session) != null;
	}

	static void selected(SessionImplementor session, @Nullable Object schema) {
		Objects.requireNonNull(sessions.find(session)).current = String.valueOf(schema);
	}

	/** Runs a comparison, and returns whether it has used the schema of all entities. */
	static boolean verifyAfter(SessionImplementor session, ReloadReport report, Runnable comparison) {
		EntitySchemas own = sessions.find(session);
		if (own == null) {
			comparison.run();
			return true;
		}
		own.current = null;
		try {
			comparison.run();
		}
		catch (SQLGrammarException ex) {
			// The current schema may lack the table. An aborted transaction cannot tell.
			if (session.isTransactionInProgress() || own.verify(session, report)) {
				throw ex;
			}
		}
		return own.verify(session, report);
	}

	private boolean verify(SessionImplementor session, ReloadReport report) {
		String now = (this.current != null) ? this.current : schema(session);
		for (Map.Entry<EntityKey, String> origin : this.origins.entrySet()) {
			if (!origin.getValue().equals(now) && session.getPersistenceContext().containsEntity(origin.getKey())) {
				report.otherSchema(origin.getKey(), origin.getValue(), now);
				return false;
			}
		}
		return true;
	}

	private static String schema(SessionImplementor session) {
		return HibernateSessions.inspect(session, (connection) -> String.valueOf(connection.getSchema()));
	}

	private static boolean isAmbiguous(SessionImplementor session, EntityPersister type) {
		Count count = tables.get(type);
		if ((count == null || !count.several() && System.nanoTime() - count.time() > RECOUNT.toNanos())
				&& HibernateSessions.hasPhysicalConnection(session)) {
			// With Hibernate's multi-tenancy, a session cannot change its tenant.
			count = new Count(
					HibernateSessions.dataSource(session) != null
							&& HibernateSessions.inspect(session, (connection) -> countTables(connection, type)) > 1,
					System.nanoTime());
			tables.put(type, count);
		}
		return count != null && count.several();
	}

	/** A table that lacks some of the entity's columns only happens to have its name. */
	private static int countTables(Connection connection, EntityPersister type) throws SQLException {
		Set<String> columns = new HashSet<>();
		type.forEachSelectable((index, column) -> columns.add(unquoted(column.getSelectionExpression())));
		String name = unquoted(type.getMappedTableDetails().getTableName());
		Map<String, Integer> matches = new HashMap<>();
		try (ResultSet rows = connection.getMetaData().getColumns(null, null, name.replace("_", "\\_"), null)) {
			while (rows.next()) {
				int match = columns.contains(rows.getString("COLUMN_NAME")) ? 1 : 0;
				matches.merge(rows.getString("TABLE_SCHEM"), match, Integer::sum);
			}
			return matches.isEmpty() ? 0 : Collections.frequency(matches.values(), Collections.max(matches.values()));
		}
	}

	private static String unquoted(String name) {
		return name.startsWith("\"") ? name.replace("\"", "") : name.toLowerCase(Locale.ROOT);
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

}
