package io.distributedlock.application.sharedpool;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockRequest;
import io.distributedlock.application.transactions.TransactionDatabase;
import io.distributedlock.spring.persistence.IdleConnections;
import net.ttddyy.dsproxy.QueryCountHolder;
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
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;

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

	private static final String NO_LISTEN = "distributed-lock.jdbc.listen=false";

	private static final String NO_RESERVE = "distributed-lock.jdbc.reserve=false";

	private static final String REPORT_POLICY = "CREATE POLICY own ON report USING (id IN (SELECT 1)); GRANT SELECT ON report TO pg_monitor;";

	private static final int CONNECTIONS = 10;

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

	@Tag("gate")
	@ParameterizedTest
	@ValueSource(strings = { "lazy", "logged" })
	void tenantIsDetectedBehindAProxy(String proxy) {
		try (PoolApplication application = new PoolApplication(REDIS, "spring.profiles.active=" + proxy)) {
			assertThat(keepsConnection(application, "SELECT 1")).isFalse();
			assertThat(keepsConnection(application, SELECT_TENANT)).isTrue();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "logged", "logged-lazy" })
	void proxyCountsOnlyTheQueriesOfTheApplication(String proxy) {
		try (PoolApplication application = new PoolApplication(REDIS, "spring.profiles.active=" + proxy)) {
			QueryCountHolder.clear();
			assertThat(keepsConnection(application, "SELECT 1")).isFalse();
			assertThat(QueryCountHolder.getGrandTotal().getTotal()).isEqualTo(2);
			assertThat(keepsConnection(application, SELECT_TENANT)).isTrue();
		}
		finally {
			QueryCountHolder.clear();
		}
	}

	@Test
	@Tag("gate")
	void onlyAPolicyThatCanSelectTheRowsOfATenantKeepsTheConnection() {
		assumeTrue(POSTGRES, "only PostgreSQL has policies");
		String tenant = " USING (id::TEXT = current_setting('app.tenant', true));";
		withPolicies((application, owner) -> {
			for (String harmless : List.of(
					"CREATE POLICY own ON pool_article" + tenant + "ALTER TABLE pool_article ENABLE ROW LEVEL SECURITY",
					"CREATE POLICY own ON report" + tenant,
					"CREATE POLICY own ON storage.file" + tenant + "GRANT ALL ON storage.file TO pool_tenant",
					"CREATE VIEW all_reports AS SELECT * FROM report; GRANT SELECT ON all_reports TO pool_tenant",
					"CREATE POLICY analysts ON invoice TO pg_monitor" + tenant,
					"CREATE POLICY visible ON invoice USING (id > 0 AND now() > CURRENT_DATE)",
					"CREATE POLICY app ON invoice TO pool_tenant USING (true); CREATE POLICY others ON invoice"
							+ tenant)) {
				owner.execute(harmless);
				assertThat(keepsConnection(application, "SELECT 1")).as(harmless).isFalse();
			}
			owner.execute("ALTER TABLE pool_article FORCE ROW LEVEL SECURITY");
			assertThat(keepsConnection(application, "SELECT 1")).isTrue();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "CREATE POLICY own ON invoice TO pool_tenant USING (id::TEXT = current_user)",
			"CREATE POLICY app ON invoice USING (true); CREATE POLICY own ON invoice AS RESTRICTIVE USING (id IN (SELECT 1))",
			"CREATE POLICY app ON invoice FOR SELECT USING (true); CREATE POLICY own ON invoice USING (id IN (SELECT 1))",
			"CREATE POLICY app ON invoice USING (false); CREATE POLICY own ON invoice USING (id IN (SELECT 1))",
			"CREATE POLICY own ON invoice USING (true) WITH CHECK (id IN (SELECT 1))",
			"CREATE POLICY own ON invoice USING (id::TEXT = current_setting('app.tenant'))",
			REPORT_POLICY + "CREATE VIEW own_report AS SELECT * FROM report;"
					+ " ALTER VIEW own_report OWNER TO pg_monitor; GRANT SELECT ON own_report TO pool_tenant",
			REPORT_POLICY
					+ "CREATE FUNCTION own_report() RETURNS INT SECURITY DEFINER LANGUAGE SQL AS 'SELECT id FROM report';"
					+ " ALTER FUNCTION own_report OWNER TO pg_monitor",
			"CREATE POLICY own ON storage.file USING (id IN (SELECT 1)); GRANT SELECT ON storage.file TO pool_tenant;"
					+ " CREATE VIEW own_file WITH (security_invoker) AS SELECT * FROM storage.file" })
	void policyThatRestrictsTheUserKeepsTheConnection(String policy) {
		assumeTrue(POSTGRES, "only PostgreSQL has policies");
		withPolicies((application, owner) -> {
			owner.execute(policy);
			assertThat(keepsConnection(application, "SELECT 1")).isTrue();
		});
	}

	@Tag("gate")
	@ParameterizedTest
	@ValueSource(strings = { "current_setting('app.tenant', true)", "quoted_tenant()", "parsed_tenant()" })
	void behindAProxyAPolicyKeepsTheConnectionOnlyIfItsVariableHasAValue(String tenant) {
		assumeTrue(POSTGRES, "only PostgreSQL has policies");
		withPolicies((application, owner) -> {
			owner.execute(
					"""
							CREATE FUNCTION quoted_tenant() RETURNS TEXT LANGUAGE SQL AS $$SELECT current_setting('app.tenant', true)$$;
							CREATE FUNCTION parsed_tenant() RETURNS TEXT RETURN current_setting('app.tenant', true);
							CREATE POLICY own ON invoice USING (id > 0 AND id::TEXT NOT IN ('', 'é') AND id::TEXT = %s)"""
						.formatted(tenant));
			assertThat(keepsConnection(application, "BEGIN; SET LOCAL app.tenant = '1'; COMMIT")).isFalse();
			assertThat(keepsConnection(application, "SET app.other = '1'")).isFalse();
			assertThat(keepsConnection(application, "SET app.tenant = '1'")).isTrue();
		}, "logged");
	}

	@Test
	@Tag("gate")
	void schemaThatAMigrationHasLeftOnTheFirstConnectionKeepsOnlyThatOne(CapturedOutput output) {
		assumeTrue(POSTGRES, "on MySQL, the tables would be in the other schema");
		try (PoolApplication application = new PoolApplication(REDIS, NO_LISTEN, NO_RESERVE,
				"spring.profiles.active=migrated", "migration=" + SELECT_TENANT)) {
			assertThat(keptOfEachConnection(application)).isOne();
		}
		assertThat(output).doesNotContain(WARNING);
	}

	@Test
	@Tag("gate")
	void oneConnectionWithAnotherSchemaIsKeptAndASecondOneKeepsAll(CapturedOutput output) {
		assumeTrue(POSTGRES, "on MySQL, the shutdown could not drop the tables");
		try (PoolApplication application = new PoolApplication(REDIS, NO_LISTEN, NO_RESERVE)) {
			// The library has not read this connection at startup.
			application.occupy("dataSource", CONNECTIONS - 1);
			application.jdbc.execute(SELECT_TENANT);
			for (int i = 0; i < 200; i++) {
				assertThat(keepsConnection(application, "SELECT 1")).isTrue();
			}
			application.vacate();
			assertThat(keptOfEachConnection(application)).isOne();
			assertThat(output).doesNotContain(WARNING);
			application.occupy("dataSource", CONNECTIONS / 2);
			application.jdbc.execute(SELECT_TENANT);
			application.vacate();
			await().pollInSameThread().until(() -> keptOfEachConnection(application) == CONNECTIONS);
		}
		assertThat(output).containsOnlyOnce(WARNING);
	}

	@Test
	void brokenConnectionsDoNotSuspendTheCheck() {
		assumeTrue(POSTGRES, "the test ends sessions with a function of PostgreSQL");
		try (PoolApplication application = new PoolApplication(REDIS)) {
			for (int i = 0; i < 4; i++) {
				application.openInView(() -> {
					admin.execute("SELECT pg_terminate_backend("
							+ application.entities.createNativeQuery("SELECT pg_backend_pid()").getSingleResult()
							+ ", 10000)");
					application.locks.acquire(LockRequest.of("invoice")).close();
				});
			}
			assertThat(keepsConnection(application, SELECT_TENANT)).isTrue();
		}
	}

	@Test
	void rejectedCheckIsNotRepeatedForEveryRequest(CapturedOutput output) {
		try (PoolApplication application = new PoolApplication(REDIS, "spring.profiles.active=firewall")) {
			PoolApplication.REJECTED.set(0);
			for (int i = 0; i < 200; i++) {
				assertThat(keepsConnection(application, "SELECT 1")).isFalse();
			}
			assertThat(PoolApplication.REJECTED).hasValueBetween(3, 4);
		}
		assertThat(output).containsOnlyOnce("could not be checked for a tenant");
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

	/** Runs one request on each connection of the pool. */
	private static int keptOfEachConnection(PoolApplication application) {
		int kept = 0;
		for (int i = 0; i < CONNECTIONS; i++) {
			kept += keepsConnection(application, "SELECT 1") ? 1 : 0;
			application.occupy("dataSource", 1);
		}
		application.vacate();
		return kept;
	}

	@Test
	void behindAProxyTheDefaultOfAVariableIsNoTenant() {
		assumeTrue(POSTGRES, "only PostgreSQL has policies");
		withPolicies((application, owner) -> {
			owner.execute("CREATE POLICY own ON invoice USING (id::TEXT = current_setting('app.tenant', true))");
			try (PoolApplication restarted = new PoolApplication(REDIS,
					"spring.datasource.hikari.connection-init-sql=SET ROLE pool_tenant; SET app.tenant = 'none'",
					"spring.datasource.hikari.jdbc-url="
							+ TransactionDatabase.url().replace("/postgres?", "/pool_tenant?"),
					"spring.profiles.active=logged")) {
				assertThat(keepsConnection(restarted, "BEGIN; SET LOCAL app.tenant = '1'; COMMIT")).isFalse();
				assertThat(keepsConnection(restarted, "SET app.tenant = '1'")).isTrue();
			}
		});
	}

	@Test
	void interruptDuringTheCheckAtStartupIsKept() throws SQLException {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(TransactionDatabase.url());
			// With an idle connection, the pool does not notice the interrupt.
			pool.getConnection().close();
			LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
			factory.setDataSource(pool);
			IdleConnections connections = new IdleConnections();
			connections.detectTenants();
			Thread.currentThread().interrupt();
			connections.readDefaults(factory);
			assertThat(Thread.interrupted()).isTrue();
		}
	}

	private static void withPolicies(BiConsumer<PoolApplication, JdbcTemplate> test, String... profiles) {
		admin.execute("CREATE DATABASE pool_tenant OWNER pool_tenant");
		String url = TransactionDatabase.url().replace("/postgres?", "/pool_tenant?");
		try (PoolApplication application = new PoolApplication(REDIS,
				"spring.datasource.hikari.connection-init-sql=SET ROLE pool_tenant",
				"spring.datasource.hikari.jdbc-url=" + url, "spring.profiles.active=" + String.join(",", profiles))) {
			JdbcTemplate owner = new JdbcTemplate(new DriverManagerDataSource(url));
			owner.execute("CREATE SCHEMA storage");
			for (String table : List.of("invoice", "report", "storage.file")) {
				owner
					.execute("CREATE TABLE %1$s (id INT); ALTER TABLE %1$s ENABLE ROW LEVEL SECURITY".formatted(table));
			}
			owner.execute("GRANT ALL ON invoice TO pool_tenant");
			test.accept(application, owner);
		}
		finally {
			admin.execute("DROP DATABASE pool_tenant WITH (FORCE)");
		}
	}

	private static boolean keepsConnection(PoolApplication application, String sql) {
		AtomicBoolean kept = new AtomicBoolean();
		application.openInView(() -> {
			Object before = execute(application, sql);
			application.locks.executeWithoutResult(LockRequest.of("invoice", UUID.randomUUID()),
					(lease) -> kept.set(execute(application, "SELECT 1") == before));
			if (!sql.equals("SELECT 1") && !sql.contains(" app.")) {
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
