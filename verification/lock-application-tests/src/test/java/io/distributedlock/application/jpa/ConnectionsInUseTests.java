package io.distributedlock.application.jpa;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.stream.Stream;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Session;
import org.hibernate.jpa.HibernateHints;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Locks that are asked for while the caller works with the connection of its view.
 */
@Tag("gate")
class ConnectionsInUseTests {

	private static final String CONNECTION_CONSUMER = "jakarta.persistence.ConnectionConsumer";

	/** By whether the connections of their pool have auto-commit. */
	private static final Map<Boolean, ConfigurableApplicationContext> applications = new HashMap<>();

	@BeforeAll
	static void start() {
		for (boolean autoCommit : new boolean[] { true, false }) {
			applications.put(autoCommit,
					new SpringApplicationBuilder(Application.class)
						.run(Servers.arguments("--spring.main.web-application-type=none",
								"--distributed-lock.transaction.release-idle-connection=true",
								"--spring.datasource.hikari.auto-commit=" + autoCommit)));
		}
	}

	@AfterAll
	static void stop() {
		applications.values().forEach(ConfigurableApplicationContext::close);
	}

	@BeforeEach
	void makeATable() {
		Servers.POSTGRES.query("CREATE TABLE mark (id int)");
	}

	@AfterEach
	void dropIt() {
		Servers.POSTGRES.query("DROP TABLE mark");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void workOnTheConnectionGoesOn(boolean autoCommit) {
		withinAView(autoCommit, (entities, locks) -> entities.unwrap(Session.class).doWork((connection) -> {
			try (PreparedStatement statement = connection.prepareStatement("SELECT 1")) {
				locks.execute(LockRequest.of("stock", "phone"), (lease) -> null);
				try (ResultSet result = statement.executeQuery()) {
					assertThat(result.next()).isTrue();
				}
			}
		}));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@EnabledIf("isJpa32")
	void workThatJpaPassesTheConnectionToGoesOn(boolean autoCommit) throws ClassNotFoundException {
		// By reflection, since this is also compiled for Spring Boot 3.
		Class<?>[] consumer = { Class.forName(CONNECTION_CONSUMER) };
		withinAView(autoCommit, (entities, locks) -> {
			Object work = Proxy.newProxyInstance(getClass().getClassLoader(), consumer, (proxy, accept, arguments) -> {
				locks.execute(LockRequest.of("stock", "phone"), (lease) -> null);
				execute((Connection) arguments[0], "SELECT 1");
				return null;
			});
			ReflectionUtils.invokeMethod(ClassUtils.getMethod(EntityManager.class, "runWithConnection", consumer),
					entities, work);
		});
	}

	static boolean isJpa32() {
		return ClassUtils.isPresent(CONNECTION_CONSUMER, null);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void whatTheApplicationRollsBackItselfIsNotStored(boolean autoCommit) {
		withinAView(autoCommit, (entities, locks) -> entities.unwrap(Session.class).doWork((connection) -> {
			connection.setAutoCommit(false);
			execute(connection, "INSERT INTO mark VALUES (1)");
			locks.execute(LockRequest.of("stock", "phone"), (lease) -> null);
			connection.rollback();
			connection.setAutoCommit(autoCommit);
		}));
		assertThat(Servers.POSTGRES.query("SELECT count(*) FROM mark")).containsExactly("0");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void streamGoesOn(boolean autoCommit) {
		withinAView(autoCommit, (entities, locks) -> {
			try (Stream<?> numbers = entities.createNativeQuery("SELECT n FROM generate_series(1, 10) n", Integer.class)
				.setHint(HibernateHints.HINT_FETCH_SIZE, 2)
				.getResultStream()) {
				Iterator<?> next = numbers.iterator();
				int sum = 0;
				while (next.hasNext()) {
					sum += (Integer) next.next();
					locks.execute(LockRequest.of("stock", "phone"), (lease) -> null);
				}
				assertThat(sum).isEqualTo(55);
			}
		});
	}

	private static void execute(Connection connection, String sql) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			statement.execute(sql);
		}
	}

	private static void withinAView(boolean autoCommit, Request request) {
		ConfigurableApplicationContext application = applications.get(autoCommit);
		EntityManagerFactory factory = application.getBean(EntityManagerFactory.class);
		try (EntityManager ofRequest = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
			try {
				request.run(ofRequest, application.getBean(LockTemplate.class));
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
		}
	}

	private interface Request {

		void run(EntityManager entities, LockTemplate locks);

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	static class Application {

	}

}
