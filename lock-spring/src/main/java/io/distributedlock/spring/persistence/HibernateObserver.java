package io.distributedlock.spring.persistence;

import org.hibernate.boot.Metadata;
import org.hibernate.boot.registry.StandardServiceRegistryBuilder;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostLoadEvent;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.ServiceContributor;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;
import org.hibernate.sql.results.jdbc.spi.JdbcValuesMappingProducerProvider;

/**
 * Observes how entities are loaded, because a session does not retain everything that a
 * later reload must know. Hibernate finds this class with the service loader.
 */
public final class HibernateObserver implements Integrator, ServiceContributor {

	/** Loads are recorded only if a lock engine in this JVM reloads entities. */
	private static volatile boolean recording;

	static void startRecording() {
		recording = true;
	}

	@Override
	public void contribute(StandardServiceRegistryBuilder services) {
		// Hibernate Reactive needs its own provider.
		if (EarlierReads.HIBERNATE && !services.getClass().getName().startsWith("org.hibernate.reactive.")) {
			services.addService(JdbcValuesMappingProducerProvider.class, new RestrictedFetches());
		}
	}

	@Override
	public void integrate(Metadata metadata, BootstrapContext bootstrap, SessionFactoryImplementor factory) {
		if (EarlierReads.HIBERNATE) {
			EventListenerRegistry events = factory.getEventEngine().getListenerRegistry();
			events.getEventListenerGroup(EventType.LOAD).prependListener(RoutedSession::beforeLoad);
			events.getEventListenerGroup(EventType.POST_LOAD).appendListener(HibernateObserver::afterLoad);
			events.getEventListenerGroup(EventType.POST_INSERT).appendListener(new EntitySchemas.Inserts());
			events.getEventListenerGroup(EventType.POST_INSERT).appendListener(new TransientFields.Writes());
			events.getEventListenerGroup(EventType.POST_UPDATE).appendListener(new TransientFields.Writes());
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

}
