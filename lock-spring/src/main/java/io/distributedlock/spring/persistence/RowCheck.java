package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.HibernateSessions;
import io.distributedlock.spring.persistence.RowComparison.Loaded;
import io.distributedlock.spring.persistence.ValueComparison.Match;
import org.hibernate.CacheMode;
import org.hibernate.Filter;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionKey;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.exception.SQLGrammarException;
import org.hibernate.internal.FilterImpl;
import org.hibernate.persister.entity.EntityPersister;

/**
 * Rejects entities that differ from their rows. It reads through a temporary session, so
 * it changes nothing in the application's session.
 */
final class RowCheck {

	private final SessionImplementor session;

	private final SessionReload contents;

	private final RowComparison comparison;

	private final ReloadReport report;

	RowCheck(SessionImplementor session, RowComparison comparison, ReloadReport report) {
		this.session = session;
		this.contents = new SessionReload(session, comparison, report);
		this.comparison = comparison;
		this.report = report;
	}

	List<EntityKey> entities() {
		List<Loaded> entities = this.contents.loadedEntities();
		this.report.compared(entities.size());
		return entities.stream().map((each) -> each.entry().getEntityKey()).toList();
	}

	RuntimeException conflict(EntityKey entity) {
		return this.report.otherDatabase(entity);
	}

	/** Returns the entities without a row. They may belong to another database. */
	Set<EntityKey> run(Connection connection, Set<EntityKey> selection) throws SQLException {
		Map<EntityPersister, List<Loaded>> byType = Stream
			.concat(this.contents.loadedEntities().stream(), this.contents.comparableCollections().stream())
			.filter((each) -> selection.contains(each.entry().getEntityKey()))
			.collect(Collectors.groupingBy((each) -> each.entry().getPersister()));
		Set<EntityKey> absent = new HashSet<>();
		for (List<Loaded> group : byType.values()) {
			// On PostgreSQL, a missing table would abort the transaction.
			Savepoint start = (connection.getAutoCommit() || HibernateSessions.isJta(this.session)) ? null
					: connection.setSavepoint();
			try (SessionImplementor reader = openReader(connection)) {
				LargeObjects.read(reader, () -> this.comparison.differing(this.session, reader, group)
					.forEach((each) -> verify(reader, each, absent)));
			}
			catch (SQLGrammarException ex) {
				if (start != null) {
					connection.rollback(start);
				}
				group.forEach((each) -> absent.add(each.entry().getEntityKey()));
			}
		}
		return absent;
	}

	private SessionImplementor openReader(Connection connection) {
		SessionImplementor reader = (SessionImplementor) this.session.sessionWithOptions()
			.connection(connection)
			.autoJoinTransactions(false)
			.openSession();
		reader.setCacheMode(CacheMode.IGNORE);
		this.session.getLoadQueryInfluencers().getEnabledFilters().forEach((name, filter) -> {
			Filter copy = reader.enableFilter(name);
			((FilterImpl) filter).getParameters().forEach((parameter, value) -> {
				if (value instanceof Collection<?> values) {
					copy.setParameterList(parameter, values);
				}
				else {
					copy.setParameter(parameter, value);
				}
			});
		});
		return reader;
	}

	/** The query also reports rounded values, and mappings that it cannot compare. */
	private void verify(SessionImplementor reader, Loaded known, Set<EntityKey> absent) {
		EntityPersister type = known.entry().getPersister();
		Object copy = Hibernate.unproxy(type.load(known.entry().getId(), null, LockMode.NONE, reader));
		if (copy == null) {
			absent.add(known.entry().getEntityKey());
		}
		else if (known.persister() != type && PartialCollections.contains(this.session, known.collection())) {
			if (collectionDiffers(reader, known)) {
				this.report.partial(this.session, known.entry().getEntityKey(), known.role().getRole());
			}
		}
		else if ((known.persister() != type) ? collectionDiffers(reader, known) : differs(known, copy)) {
			throw conflict(known.entry().getEntityKey());
		}
	}

	private boolean differs(Loaded known, Object copy) {
		EntityPersister type = known.entry().getPersister();
		Object[] loaded = StoredForm.snapshot(known.value(), known.entry());
		Object[] stored = type.getValues(copy);
		ValueComparison values = new ValueComparison(this.session);
		return IntStream.range(0, stored.length)
			.anyMatch((i) -> !StoredForm.isSynthetic(type.getPropertyNames()[i])
					&& values.match(type.getPropertyTypes()[i], loaded[i], stored[i]) == Match.DIFFERENT);
	}

	private boolean collectionDiffers(SessionImplementor reader, Loaded known) {
		Object key = this.session.getPersistenceContext().getCollectionEntry(known.collection()).getLoadedKey();
		PersistentCollection<?> copy = reader.getPersistenceContext()
			.getCollection(new CollectionKey(known.role(), Objects.requireNonNull(key)));
		if (copy == null) {
			return true;
		}
		copy.forceInitialization();
		return !new CollectionRows(this.session, known.role()).isSame(
				CollectionRows.loaded(known.collection(), known.role()), CollectionRows.current(copy, known.role()),
				false, (match) -> match != Match.DIFFERENT);
	}

}
