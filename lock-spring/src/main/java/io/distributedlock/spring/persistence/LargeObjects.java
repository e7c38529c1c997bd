package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.jdbc.spi.JdbcCoordinator;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.type.BasicType;
import org.hibernate.type.CollectionType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.Type;

/**
 * Provides the transaction that PostgreSQL requires for reading a {@code @Lob}.
 */
final class LargeObjects {

	/** A reload can follow associations, so all mappings of a factory are relevant. */
	private static final Map<SessionFactoryImplementor, Boolean> mapped = Collections
		.synchronizedMap(new WeakHashMap<>());

	private LargeObjects() {
	}

	static void read(SessionImplementor session, Runnable reads) {
		if (session.isTransactionInProgress()
				|| !mapped.computeIfAbsent(session.getFactory(), LargeObjects::areMapped)) {
			reads.run();
			return;
		}
		JdbcCoordinator jdbc = session.getJdbcCoordinator();
		Connection connection = jdbc.getLogicalConnection().getPhysicalConnection();
		// With JTA, Hibernate would release the connection after each statement.
		jdbc.disableReleases();
		try {
			boolean autoCommit = connection.getAutoCommit();
			try {
				connection.setAutoCommit(false);
				reads.run();
			}
			finally {
				if (!connection.isClosed()) {
					connection.setAutoCommit(autoCommit);
				}
			}
		}
		catch (SQLException ex) {
			throw session.getJdbcServices()
				.getSqlExceptionHelper()
				.convert(ex, "Unable to change the auto-commit mode");
		}
		finally {
			jdbc.enableReleases();
			jdbc.afterStatementExecution();
		}
	}

	private static boolean areMapped(SessionFactoryImplementor factory) {
		List<Type> types = new ArrayList<>();
		factory.getMappingMetamodel()
			.forEachEntityDescriptor((each) -> Collections.addAll(types, each.getPropertyTypes()));
		return factory.getJdbcServices().getDialect() instanceof PostgreSQLDialect
				&& types.stream().anyMatch((type) -> hasLob(type, factory));
	}

	private static boolean hasLob(Type type, SessionFactoryImplementor factory) {
		return type instanceof BasicType<?> basic && basic.getJdbcType().isLob()
				|| type instanceof CollectionType collection && hasLob(collection.getElementType(factory), factory)
				|| type instanceof ComponentType component
						&& Arrays.stream(component.getSubtypes()).anyMatch((part) -> hasLob(part, factory));
	}

}
