package io.distributedlock.boot.autoconfigure.jdbc;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Follows the remedy for missing permissions literally, on PostgreSQL.
 */
@Tag("all")
class MissingGrantsTests {

	private static final Pattern GRANT = Pattern.compile("GRANT .*? TO <user>");

	private static PostgresServer server;

	@BeforeAll
	static void createTables() throws IOException {
		server = PostgresServer.start();
		String script = new ClassPathResource("schema-postgresql.sql", JdbcLockStore.class)
			.getContentAsString(StandardCharsets.UTF_8);
		server.query("CREATE SCHEMA locks");
		server.query(script.replace("@@table@@", "distributed_lock"));
		server.query(script.replace("@@table@@", "locks.shop_lock"));
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@ParameterizedTest
	@CsvSource({ "ann, public, distributed_lock, never, If the user lacks a permission",
			"bob, public, distributed_lock, always, If the user lacks a permission",
			"cid, locks, locks.shop_lock, never, If the user lacks a permission",
			"dan, locks, shop_lock, never, If the tables are missing" })
	void applicationStartsAfterTheStatementsOfTheAction(String user, String schema, String table, String initialize,
			String beginning) {
		server.query("CREATE ROLE " + user + " LOGIN");
		server.query("ALTER ROLE " + user + " SET search_path = " + schema);
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class,
					JdbcLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class))
			.withPropertyValues("spring.datasource.url=" + server.url().replace("user=postgres", "user=" + user),
					"distributed-lock.jdbc.table=" + table, "distributed-lock.jdbc.initialize-schema=" + initialize,
					TestTimes.TIMEOUT_PROPERTY)
			.withBean(Shop.class);
		runner.run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getDescription()).containsIgnoringCase("grant");
			assertThat(analysis.getAction()).startsWith(beginning);
			GRANT.matcher(analysis.getAction())
				.results()
				.map((grant) -> grant.group().replace("<user>", user).replace("<schema>", schema))
				.forEach((grant) -> server.query("SET search_path = " + schema + "; " + grant));
		});
		runner.run((context) -> context.getBean(Shop.class)
			.locks()
			.executeWithoutResult(LockRequest.of("stock", user).withFair(true), Lease::assertHeld));
	}

	record Shop(LockTemplate locks) {
	}

}
