package io.distributedlock.application.tenants;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import javax.sql.DataSource;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.hibernate.Session;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests a locked method with {@code REQUIRES_NEW} in an after-commit callback, with
 * Hibernate's multi-tenancy.
 */
@Tag("gate")
class TenantListenerTests {

	private static final JdbcTemplate database = new JdbcTemplate(new DriverManagerDataSource(Servers.POSTGRES.url()));

	private static ConfigurableApplicationContext context;

	private static volatile String tenant = "t_red";

	@BeforeAll
	static void start() {
		for (String schema : List.of("t_red", "t_blue")) {
			database.execute("CREATE SCHEMA %1$s; CREATE TABLE %1$s.note (id bigint, owner text)".formatted(schema));
		}
		context = new SpringApplicationBuilder(Application.class)
			.run(Servers.arguments("--spring.main.web-application-type=none", "--distributed-lock.jdbc.enabled=false",
					"--spring.jpa.properties.hibernate.multi_tenant_connection_provider=" + Schemas.class.getName(),
					"--spring.jpa.properties.hibernate.tenant_identifier_resolver=" + Tenants.class.getName()));
	}

	@AfterAll
	static void stop() {
		context.close();
		database.execute("DROP SCHEMA t_red, t_blue CASCADE");
	}

	@Test
	void callForTheSameTenantDoesNotSeeTheCallersSchema() {
		List<Object> connections = writeAfterCommit(1, "t_red",
				(entities) -> entities.unwrap(Session.class).doWork((each) -> each.setSchema("t_blue")));
		assertThat(connections.get(1)).isNotEqualTo(connections.get(0));
		assertThat(owners("t_red", 1)).containsExactly("t_red");
	}

	@Test
	void callForAnotherTenantWritesToThatTenantsSchema() {
		writeAfterCommit(2, "t_blue");
		assertThat(owners("t_blue", 2)).containsExactly("t_blue");
		assertThat(owners("t_red", 2)).isEmpty();
	}

	@Test
	void initializerOfTheManagerPreparesTheCall() {
		assertInitializerRuns(context.getBean(JpaTransactionManager.class)::setEntityManagerInitializer, 4);
	}

	@Test
	void initializerOfTheFactoryPreparesTheCall() {
		assertInitializerRuns(context.getBean(AbstractEntityManagerFactoryBean.class)::setEntityManagerInitializer, 5);
	}

	@Test
	void initializerOfAManagerThatIsNoBeanPreparesItsTransaction() {
		List<EntityManager> prepared = new ArrayList<>();
		JpaTransactionManager manager = new JpaTransactionManager(context.getBean(EntityManagerFactory.class));
		manager.setEntityManagerInitializer(prepared::add);
		TransactionTemplate separate = new TransactionTemplate(manager);
		separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		context.getAutowireCapableBeanFactory().initializeBean(separate, "separate");
		context.getBean(TransactionTemplate.class)
			.executeWithoutResult((status) -> TransactionSynchronizationManager
				.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCommit() {
						context.getBean(LockTemplate.class)
							.execute(LockRequest.of("notes"), (lease) -> separate.execute((inner) -> true));
					}
				}));
		assertThat(prepared).hasSize(1);
	}

	private static void assertInitializerRuns(Consumer<Consumer<EntityManager>> setter, long id) {
		setter.accept((entities) -> entities.unwrap(Session.class).doWork((each) -> each.setSchema("t_blue")));
		try {
			// The caller's connection leaves the schema that the initializer selects.
			writeAfterCommit(id, "t_red",
					(entities) -> entities.unwrap(Session.class).doWork((each) -> each.setSchema("t_red")));
		}
		finally {
			setter.accept(null);
		}
		assertThat(owners("t_blue", id)).hasSize(1);
	}

	private static List<Object> writeAfterCommit(long id, String tenantOfCallback) {
		return writeAfterCommit(id, tenantOfCallback, EntityManager::clear);
	}

	/** Returns the connections of the caller and of the callback. */
	private static List<Object> writeAfterCommit(long id, String tenantOfCallback, Consumer<EntityManager> caller) {
		Notes notes = context.getBean(Notes.class);
		List<Object> connections = new ArrayList<>();
		tenant = "t_red";
		context.getBean(TransactionTemplate.class).executeWithoutResult((status) -> {
			caller.accept(
					SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class)));
			connections.add(notes.connection());
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCommit() {
					tenant = tenantOfCallback;
					connections.add(notes.write(id));
				}
			});
		});
		return connections;
	}

	private static List<String> owners(String schema, long id) {
		return database.queryForList("SELECT owner FROM " + schema + ".note WHERE id = ?", String.class, id);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	@Import(Notes.class)
	static class Application {

	}

	static class Notes {

		@PersistenceContext
		private EntityManager entities;

		@DistributedLock(name = "notes")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public Object write(long id) {
			Note note = new Note();
			note.id = id;
			this.entities.persist(note);
			return connection();
		}

		public Object connection() {
			return this.entities.createNativeQuery("SELECT pg_backend_pid()").getSingleResult();
		}

	}

	@Entity(name = "note")
	static class Note {

		@Id
		Long id;

		@TenantId
		String owner;

	}

	@SuppressWarnings("serial")
	public static class Schemas extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {

		@Override
		protected DataSource selectAnyDataSource() {
			return selectDataSource("public");
		}

		@Override
		protected DataSource selectDataSource(String schema) {
			DriverManagerDataSource source = new DriverManagerDataSource(Servers.POSTGRES.url());
			source.setSchema(schema);
			return source;
		}

	}

	public static class Tenants implements CurrentTenantIdentifierResolver<String> {

		@Override
		public String resolveCurrentTenantIdentifier() {
			return tenant;
		}

		@Override
		public boolean validateExistingCurrentSessions() {
			return false;
		}

	}

}
