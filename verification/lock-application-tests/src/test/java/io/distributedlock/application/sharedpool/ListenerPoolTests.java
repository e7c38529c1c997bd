package io.distributedlock.application.sharedpool;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Waiting after-commit callbacks keep their connections. The holder must therefore not
 * wait for the pool, regardless of where its transaction begins.
 */
@Tag("gate")
@TestInstance(Lifecycle.PER_CLASS)
class ListenerPoolTests {

	private static final int CONNECTIONS = 4;

	private static final String KEY = "listener";

	private PoolApplication application;

	boolean autoCommit() {
		return true;
	}

	@BeforeAll
	void start() {
		this.application = PoolApplication.unwatched("distributed-lock.store=redis",
				"distributed-lock.jdbc.enabled=false", "spring.datasource.hikari.maximum-pool-size=" + CONNECTIONS,
				"spring.datasource.hikari.auto-commit=" + autoCommit(),
				"spring.jpa.properties.hibernate.connection.provider_disables_autocommit=" + !autoCommit());
	}

	@AfterAll
	void stop() {
		this.application.close();
	}

	@AfterEach
	void vacate() {
		this.application.vacate();
	}

	static Stream<Arguments> shapes() {
		return Stream.of(Way.values())
			.flatMap((way) -> Stream.of(true, false)
				.flatMap((jpa) -> Stream.of(true, false).map((readOnly) -> Arguments.of(way, jpa, readOnly))));
	}

	@ParameterizedTest
	@MethodSource("shapes")
	void newTransactionsCommitAndRollBackOnAFullPool(Way way, boolean jpa, boolean readOnly) {
		int sold = this.application.sold();
		this.application.occupy("dataSource", CONNECTIONS - 1);
		afterCommit(jpa, readOnly, () -> lock(way, () -> {
			separately(jpa, () -> sell(jpa));
			failSeparately(jpa);
			separately(jpa, () -> sell(jpa));
		}));
		assertThat(this.application.sold() - sold).isEqualTo(2);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void statementsAfterAReadOnlyTransactionCommitOnAFullPool(boolean jpa) {
		int sold = this.application.sold();
		this.application.occupy("dataSource", CONNECTIONS - 1);
		afterCommit(jpa, true, () -> lock(Way.ANNOTATION, () -> {
			sell(false);
			failSeparately(jpa);
			if (jpa) {
				assertThat(this.application.entities.find(Article.class, 0L).sold).isEqualTo(sold + 1);
			}
			sell(false);
		}));
		assertThat(this.application.sold() - sold).isEqualTo(2);
	}

	@ParameterizedTest
	@CsvSource({ "true, true", "true, false", "false, true", "false, false" })
	void newTransactionNeitherCommitsNorUndoesEarlierStatementsOfTheCall(boolean jpa, boolean innerCommits) {
		int sold = this.application.sold();
		afterCommit(jpa, false, () -> lock(Way.ANNOTATION, () -> {
			sell(false);
			separate(jpa).executeWithoutResult((status) -> {
				assertThat(this.application.sold()).isEqualTo(sold);
				if (!innerCommits) {
					status.setRollbackOnly();
				}
			});
		}));
		assertThat(this.application.sold() - sold).isOne();
	}

	@ParameterizedTest
	@MethodSource("shapes")
	void newTransactionDoesNotInheritTheCallersIsolationLevel(Way way, boolean jpa, boolean readOnly) {
		List<Integer> levels = new ArrayList<>();
		Runnable record = () -> levels
			.add(this.application.jdbc.execute((ConnectionCallback<Integer>) Connection::getTransactionIsolation));
		separately(jpa, record);
		this.application.occupy("dataSource", CONNECTIONS - 1);
		TransactionTemplate caller = this.application.transactions(jpa);
		caller.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
		caller.setReadOnly(readOnly);
		caller.executeWithoutResult(
				(status) -> PoolApplication.afterCommit(() -> lock(way, () -> separately(jpa, record))));
		assertThat(levels).containsExactly(levels.get(0), levels.get(0));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void cursorOfTheCallbackRemainsOpen(boolean readOnly) {
		int sold = this.application.sold();
		JdbcTemplate cursor = new JdbcTemplate(this.application.jdbc.getDataSource());
		cursor.setFetchSize(1);
		RowCallbackHandler sale = (row) -> lock(Way.NOT_SUPPORTED, () -> separately(false, () -> sell(false)));
		afterCommit(false, readOnly, () -> cursor.query("SELECT id FROM pool_article WHERE id IN (1, 2, 3)", sale));
		assertThat(this.application.sold() - sold).isEqualTo(3);
	}

	@ParameterizedTest
	@CsvSource({ "true, true", "true, false", "false, true", "false, false" })
	void moreCallersThanConnectionsLoseNoEvent(boolean jpa, boolean readOnly) throws Exception {
		int sold = this.application.sold();
		Callable<Object> request = Executors.callable(
				() -> afterCommit(jpa, readOnly, () -> lock(Way.ANNOTATION, () -> separately(jpa, () -> sell(jpa)))));
		List<Callable<Object>> requests = Stream.generate(() -> request).limit(20 * CONNECTIONS).toList();
		ExecutorService threads = Executors.newFixedThreadPool(10 * CONNECTIONS);
		try {
			for (Future<Object> result : threads.invokeAll(requests)) {
				result.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
		assertThat(this.application.sold() - sold).isEqualTo(requests.size());
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void chainOfCallbacksThatIsLongerThanThePoolLosesNoEvent(boolean jpa) {
		int sold = this.application.sold();
		this.application.occupy("dataSource", CONNECTIONS - 1);
		afterCommit(jpa, false, () -> sellInChain(jpa, CONNECTIONS + 1));
		assertThat(this.application.sold() - sold).isEqualTo(CONNECTIONS + 1);
	}

	private void sellInChain(boolean jpa, int length) {
		lock(Way.ANNOTATION, () -> separately(jpa, () -> {
			sell(jpa);
			if (length > 1) {
				PoolApplication.afterCommit(() -> sellInChain(jpa, length - 1));
			}
		}));
	}

	private void afterCommit(boolean jpa, boolean readOnly, Runnable callback) {
		TransactionTemplate caller = this.application.transactions(jpa);
		caller.setReadOnly(readOnly);
		caller.executeWithoutResult((status) -> {
			if (jpa) {
				this.application.entities.find(Article.class, 2L);
			}
			this.application.sold();
			PoolApplication.afterCommit(callback);
		});
	}

	private void lock(Way way, Runnable work) {
		LockRequest request = LockRequest.of("article", KEY);
		switch (way) {
			case ANNOTATION -> this.application.service.locked(KEY, work);
			case NOT_SUPPORTED -> this.application.service.lockedWithoutTransaction(KEY, work);
			case TEMPLATE -> this.application.locks.executeWithoutResult(request, (lease) -> work.run());
			case LEASE -> {
				try (Lease lease = this.application.locks.acquire(request)) {
					work.run();
					lease.assertHeld();
				}
			}
		}
	}

	private void sell(boolean jpa) {
		if (jpa) {
			this.application.entities.find(Article.class, 0L).sold++;
			this.application.entities.flush();
		}
		else {
			this.application.jdbc.update("UPDATE pool_article SET sold = ? WHERE id = 0", this.application.sold() + 1);
		}
	}

	private void failSeparately(boolean jpa) {
		assertThatExceptionOfType(ArithmeticException.class).isThrownBy(() -> separately(jpa, () -> {
			sell(jpa);
			throw new ArithmeticException();
		}));
	}

	private void separately(boolean jpa, Runnable work) {
		separate(jpa).executeWithoutResult((status) -> work.run());
	}

	private TransactionTemplate separate(boolean jpa) {
		TransactionTemplate transactions = this.application.transactions(jpa);
		transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		return transactions;
	}

	enum Way {

		ANNOTATION, NOT_SUPPORTED, TEMPLATE, LEASE

	}

}
