package io.distributedlock.application.sharedpool;

import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockRequest;
import io.distributedlock.application.transactions.TransactionDatabase;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A request keeps its open-in-view connection if that appears to have its tenant.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class TenantConnectionTests {

	private static final String WARNING = "release-idle-connection=false";

	private static final String REDIS = "distributed-lock.locks.invoice.store=redis";

	private static final boolean POSTGRES = TransactionDatabase.url().startsWith("jdbc:postgresql");

	private static final String SELECT_TENANT = POSTGRES ? "SET search_path = public, pool_tenant" : "USE pool_tenant";

	private static final JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(TransactionDatabase.url()));

	@BeforeAll
	static void createTenant() {
		admin.execute("CREATE SCHEMA pool_tenant");
		admin.execute("CREATE ROLE pool_tenant");
		admin.execute("GRANT pool_tenant TO CURRENT_USER");
	}

	@AfterAll
	static void dropTenant() {
		admin.execute("DROP SCHEMA pool_tenant");
		admin.execute("DROP ROLE pool_tenant");
	}

	@Tag("gate")
	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void anotherSchemaOrRoleKeepsAllLaterConnections(boolean role, CapturedOutput output) {
		try (PoolApplication application = new PoolApplication(REDIS)) {
			assertThat(keepsConnection(application, role ? "SET ROLE pool_tenant" : SELECT_TENANT)).isTrue();
			assertThat(keepsConnection(application, "SELECT 1")).isTrue();
		}
		assertThat(output).containsOnlyOnce(WARNING);
	}

	@Test
	@Tag("gate")
	void policyKeepsTheConnectionUnlessTheUserBypassesIt() {
		assumeTrue(POSTGRES, "only PostgreSQL has policies");
		admin.execute("CREATE DATABASE pool_tenant OWNER pool_tenant");
		try (PoolApplication application = new PoolApplication(REDIS,
				"spring.datasource.hikari.connection-init-sql=SET ROLE pool_tenant",
				"spring.datasource.hikari.jdbc-url="
						+ TransactionDatabase.url().replace("/postgres?", "/pool_tenant?"))) {
			application.jdbc.execute("CREATE POLICY own ON pool_article USING (true)");
			application.jdbc.execute("ALTER TABLE pool_article ENABLE ROW LEVEL SECURITY");
			assertThat(keepsConnection(application, "SELECT 1")).isFalse();
			application.jdbc.execute("ALTER TABLE pool_article FORCE ROW LEVEL SECURITY");
			assertThat(keepsConnection(application, "SELECT 1")).isTrue();
		}
		finally {
			admin.execute("DROP DATABASE pool_tenant WITH (FORCE)");
		}
	}

	@Test
	void settingOfThePoolIsNoEvidenceButASampleFindsALaterTenant(CapturedOutput output) {
		try (PoolApplication application = new PoolApplication(REDIS,
				"spring.datasource.hikari.connection-init-sql=SET "
						+ (POSTGRES ? "search_path = public, pg_catalog" : "ROLE pool_tenant"))) {
			for (int i = 0; i < 200; i++) {
				assertThat(keepsConnection(application, "SELECT 1")).isFalse();
			}
			assertThat(output).doesNotContain(WARNING);
			await().until(() -> keepsConnection(application, SELECT_TENANT));
		}
	}

	@ParameterizedTest
	@ValueSource(
			strings = { "distributed-lock.transaction.release-idle-connection=true", "spring.profiles.active=routed" })
	void explicitValueOrRouterReturnsTheConnection(String property, CapturedOutput output) {
		try (PoolApplication application = new PoolApplication(REDIS, property)) {
			assertThat(keepsConnection(application, SELECT_TENANT)).isFalse();
		}
		assertThat(output).doesNotContain(WARNING);
	}

	private static boolean keepsConnection(PoolApplication application, String sql) {
		AtomicBoolean kept = new AtomicBoolean();
		application.openInView(() -> {
			Object before = execute(application, sql);
			application.locks.executeWithoutResult(LockRequest.of("invoice", UUID.randomUUID()),
					(lease) -> kept.set(execute(application, "SELECT 1") == before));
			if (!sql.equals("SELECT 1")) {
				// The shutdown drops the tables.
				execute(application, POSTGRES ? "RESET ROLE; RESET search_path" : "USE test");
			}
		});
		return kept.get();
	}

	private static Object execute(PoolApplication application, String sql) {
		return application.entities.unwrap(Session.class).doReturningWork((connection) -> {
			try (Statement statement = connection.createStatement()) {
				statement.execute(sql);
			}
			return connection;
		});
	}

}
