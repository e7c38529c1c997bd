package io.distributedlock.spring.persistence;

import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostUpdate;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostDeleteEvent;
import org.hibernate.event.spi.PostDeleteEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.event.spi.PostLoadEvent;
import org.hibernate.event.spi.PostUpdateEvent;
import org.hibernate.event.spi.PostUpdateEventListener;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.service.spi.SessionFactoryServiceContributor;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;
import org.hibernate.service.spi.SessionFactoryServiceRegistryBuilder;

/**
 * Observes how entities are loaded, because a session does not retain everything that a
 * later reload must know. Hibernate finds this class with the service loader.
 */
public final class HibernateObserver implements Integrator, SessionFactoryServiceContributor {

	/** Loads are recorded only if a lock engine in this JVM reloads entities. */
	private static volatile boolean recording;

	static void startRecording() {
		recording = true;
	}

	@Override
	public void contribute(SessionFactoryServiceRegistryBuilder services) {
		if (Classpath.HIBERNATE) {
			services.addInitiator(new RestrictedFetches.Initiator());
		}
	}

	@Override
	public void integrate(Metadata metadata, BootstrapContext bootstrap, SessionFactoryImplementor factory) {
		if (Classpath.HIBERNATE) {
			EventListenerRegistry events = factory.getEventEngine().getListenerRegistry();
			events.getEventListenerGroup(EventType.LOAD).prependListener(OutdatedOwners::beforeLoad);
			events.getEventListenerGroup(EventType.LOAD).prependListener(RoutedSession::beforeLoad);
			events.getEventListenerGroup(EventType.POST_LOAD).appendListener(HibernateObserver::afterLoad);
			events.getEventListenerGroup(EventType.POST_INSERT).appendListener(new Writes());
			events.getEventListenerGroup(EventType.POST_UPDATE).appendListener(new Writes());
			events.getEventListenerGroup(EventType.POST_DELETE).appendListener(new Writes());
			events.getEventListenerGroup(EventType.PRE_COLLECTION_UPDATE).appendListener(OutdatedOwners::beforeWrite);
			events.getEventListenerGroup(EventType.PRE_COLLECTION_REMOVE).appendListener(OutdatedOwners::beforeWrite);
			events.getEventListenerGroup(EventType.MERGE).prependListener(new RetiredObjects.Merges());
			events.getEventListenerGroup(EventType.FLUSH).appendListener(RetiredObjects::afterFlush);
		}
	}

	static boolean isRecording() {
		return recording;
	}

	private static void afterLoad(PostLoadEvent event) {
		if (recording && event.getSession() != null) {
			TransientFields.record(event.getSession(), event.getEntity());
			EntitySchemas.record(event.getSession(), event.getPersister(), event.getId());
		}
	}

	@Override
	public void disintegrate(SessionFactoryImplementor factory, SessionFactoryServiceRegistry services) {
		// Hibernate 6 has no default for this method.
	}

	/** Runs after the application's callbacks. */
	private static final class Writes
			implements PostInsertEventListener, PostUpdateEventListener, PostDeleteEventListener {

		@Override
		public void onPostInsert(PostInsertEvent event) {
			OutdatedOwners.afterElementWrite(event.getPersister(), null, event.getState());
			sessions(event.getEntity()).forEach((session) -> {
				EntitySchemas.record(session, event.getPersister(), event.getId());
				TransientFields.afterWrite(session, event.getEntity(), PostPersist.class);
			});
		}

		@Override
		public void onPostUpdate(PostUpdateEvent event) {
			OutdatedOwners.afterWrite(event.getPersister(), event.getId(), event.getEntity());
			OutdatedOwners.afterElementWrite(event.getPersister(), event.getOldState(), event.getState());
			sessions(event.getEntity())
				.forEach((session) -> TransientFields.afterWrite(session, event.getEntity(), PostUpdate.class));
		}

		@Override
		public void onPostDelete(PostDeleteEvent event) {
			OutdatedOwners.afterWrite(event.getPersister(), event.getId(), event.getEntity());
			OutdatedOwners.afterElementWrite(event.getPersister(), event.getDeletedState(), null);
		}

		// The type of an event's session differs between Hibernate's versions.
		private static Stream<SessionImplementor> sessions(Object entity) {
			return recording ? SessionLocal.boundSessions()
				.filter((session) -> session.getPersistenceContext().isEntryFor(entity)) : Stream.empty();
		}

		@Override
		public boolean requiresPostCommitHandling(EntityPersister type) {
			return false;
		}

	}

}
