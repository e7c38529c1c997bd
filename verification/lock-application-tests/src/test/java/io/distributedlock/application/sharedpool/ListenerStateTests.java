package io.distributedlock.application.sharedpool;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A new transaction under a lock in a callback does not inherit the state of its caller's
 * connection, and the caller keeps that state.
 */
@Tag("gate")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
class ListenerStateTests {

	private static final int CONNECTIONS = 4;

	private PoolApplication application;

	@BeforeAll
	void start() {
		this.application = PoolApplication.unwatched("distributed-lock.store=redis",
				"distributed-lock.jdbc.enabled=false", "spring.datasource.hikari.maximum-pool-size=" + CONNECTIONS,
				"spring.datasource.hikari.schema=public");
	}

	@AfterAll
	void stop() {
		this.application.close();
	}

	@AfterEach
	void vacate() {
		this.application.vacate();
	}

	@ParameterizedTest
	@CsvSource({ "search_path, pg_catalog, true", "search_path, pg_catalog, false", "role, pg_monitor, true",
			"role, pg_monitor, false", "shop.tenant, red, true", "shop.tenant, red, false" })
	void everySettingIsHiddenEvenIfThePoolIsFull(String name, String value, boolean jpa) {
		assertIsolated(name, value, jpa);
		this.application.occupy("dataSource", CONNECTIONS - 1);
		assertIsolated(name, value, jpa);
	}

	@Test
	@Order(Integer.MAX_VALUE)
	void interceptedPoolProvidesASecondConnection() {
		this.application.close();
		this.application = PoolApplication.unwatched("distributed-lock.store=redis",
				"distributed-lock.jdbc.enabled=false", "spring.profiles.active=logged");
		assertIsolated("search_path", "pg_catalog", true);
		assertIsolated("search_path", "pg_catalog", false);
	}

	private void assertIsolated(String name, String value, boolean jpa) {
		List<String> seen = new ArrayList<>();
		Runnable look = () -> seen
			.add(this.application.jdbc.queryForObject("SELECT current_setting(?, true)", String.class, name));
		TransactionTemplate separate = this.application.transactions(jpa);
		separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		Runnable rolledBack = () -> separate.executeWithoutResult((status) -> {
			look.run();
			status.setRollbackOnly();
		});
		this.application.transactions(jpa).executeWithoutResult((_) -> {
			String initial = this.application.jdbc.queryForObject("SELECT current_setting(?, true)", String.class,
					name);
			set(name, value);
			PoolApplication.afterCommit(() -> {
				this.application.service.locked("state", rolledBack);
				this.application.service.lockedWithoutTransaction("state", look);
				this.application.service.locked("state", look);
				this.application.service.locked("state", () -> set(name, initial));
			});
		});
		assertThat(seen).map(value::equals).containsExactly(false, false, true);
	}

	private void set(String name, String value) {
		this.application.jdbc.queryForObject("SELECT set_config(?, ?, false)", String.class, name, value);
	}

}
