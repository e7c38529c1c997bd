package io.distributedlock.application.sharedpool;

import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.advisor.Finding;
import io.distributedlock.boot.autoconfigure.advisor.LockAdvisor;
import io.distributedlock.boot.autoconfigure.advisor.Rule;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests what a request keeps while the pool is exhausted, and how the limits are
 * reported.
 */
@Tag("all")
class ExhaustedPoolTests {

	private static final int ALL = PoolApplication.CONNECTIONS;

	private final LockRequest request = LockRequest.of("article", UUID.randomUUID());

	private PoolApplication application;

	@AfterEach
	void stop() {
		PoolApplication.ROUTING_KEY.remove();
		this.application.close();
	}

	@Test
	@Tag("gate")
	void requestKeepsItsConnection() {
		underLock("distributed-lock.enabled=true", (lease) -> {
			Object connection = connection();
			closeWhileOccupied(lease, "dataSource", ALL - 1);
			assertThat(connection()).isSameAs(connection);
		});
	}

	@ParameterizedTest
	@CsvSource({ "1, false", "2, false", "2, true" })
	void openInViewWorksOnASmallPool(int size, boolean listen) {
		this.application = new PoolApplication("spring.datasource.hikari.maximum-pool-size=" + size,
				"distributed-lock.jdbc.listen=" + listen);
		this.application.occupy("dataSource", listen ? 0 : size - 1);
		for (int i = 0; i < 20; i++) {
			this.application.openInView(() -> this.application.service.lockedWithJpa("small",
					() -> this.application.entities.find(Article.class, 0L).sold++));
		}
		assertThat(this.application.sold()).isEqualTo(20);
		assertThat(this.application.store().failed()).isZero();
	}

	@Test
	void openStreamKeepsItsConnection() {
		underLock("distributed-lock.enabled=true", (lease) -> {
			try (Stream<Article> articles = this.application.entities.unwrap(Session.class)
				.createQuery("from pool_article", Article.class)
				.getResultStream()) {
				closeWhileOccupied(lease, "dataSource", ALL - 1);
				assertThat(articles.count()).isEqualTo(120);
			}
		});
	}

	@ParameterizedTest
	@CsvSource({ "spring.datasource.hikari.auto-commit=true, dataSource", "spring.profiles.active=routed, main" })
	void lossIsReportedAndLazyLoadingReadsTheSameDatabase(String property, String pool) {
		underLock(property, (lease) -> {
			Article article = this.application.entities.find(Article.class, 0L);
			this.application.jdbc.update("DELETE FROM distributed_lock WHERE lock_key = ?", lease.key().id());
			this.application.occupy(pool, ALL - 1);
			Thread.currentThread().interrupt();
			assertThatExceptionOfType(LockLostException.class).isThrownBy(lease::close);
			assertThat(Thread.interrupted()).isTrue();
			PoolApplication.ROUTING_KEY.set("other");
			assertThat(article.labels).containsExactly("new");
		});
	}

	@Tag("gate")
	@ParameterizedTest
	@CsvSource({ "true, default, dataSource", "false, default, dataSource", "false, routed, main" })
	void listenerKeepsEarlierWritesAndItsIsolationAndCanRollBack(boolean jpa, String profile, String pool) {
		this.application = new PoolApplication("spring.profiles.active=" + profile);
		TransactionTemplate transactions = this.application.transactions(jpa);
		transactions.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
		Runnable rolledBack = () -> transactions.executeWithoutResult((status) -> {
			assertThat(this.application.jdbc.queryForObject("SHOW transaction_isolation", String.class))
				.isEqualTo("serializable");
			this.application.jdbc.update("UPDATE pool_article SET sold = 10 WHERE id = 1");
			throw new ArithmeticException();
		});
		transactions.executeWithoutResult((status) -> PoolApplication.afterCommit(() -> {
			this.application.jdbc.update("UPDATE pool_article SET sold = 1 WHERE id = 0");
			this.application.occupy(pool, ALL - 1);
			assertThatExceptionOfType(ArithmeticException.class)
				.isThrownBy(() -> this.application.service.locked("listener", rolledBack));
		}));
		assertThat(this.application.sold()).isOne();
		assertThat(this.application.store().failed()).isZero();
	}

	@Test
	void acquisitionsAndRenewalsInsideTransactionsWithoutAReserveNameTheDedicatedPool() {
		this.application = new PoolApplication("distributed-lock.ttl=6s", "distributed-lock.wait-time=0s",
				"spring.main.web-application-type=servlet", "spring.datasource.hikari.maximum-pool-size=1",
				"distributed-lock.jdbc.listen=false");
		Lease lease = this.application.locks.acquire(this.request.withWaitTime(Duration.ofSeconds(10)));
		this.application.transactions(false).executeWithoutResult((status) -> {
			this.application.jdbc.update("UPDATE pool_article SET sold = 1 WHERE id = 0");
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> this.application.locks.acquire(LockRequest.of("inside")))
				.withMessageContaining("@LockDataSource");
			assertThat(this.application.store().outage()).isNull();
			await().until(() -> !lease.isHeld() && this.application.store().outage() != null);
			status.setRollbackOnly();
		});
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lease::close)
			.withMessageContaining("@LockDataSource");
		assertThat(this.application.sold()).isZero();
		await().until(() -> this.application.store().outage() == null);
		assertThat(this.application.context.getBean(LockAdvisor.class)
			.advise(this.application.context.getBean(LockInspector.class))
			.found()).extracting(Finding::rule).contains(Rule.POOL_EXHAUSTED).doesNotContain(Rule.SLOW_STORE);
	}

	private void underLock(String property, Consumer<Lease> work) {
		this.application = new PoolApplication(property);
		this.application.openInView(() -> work.accept(this.application.locks.acquire(this.request)));
	}

	private void closeWhileOccupied(Lease lease, String pool, int connections) {
		this.application.occupy(pool, connections);
		lease.close();
		assertThat(this.application.store().failed()).isZero();
	}

	private Object connection() {
		return this.application.entities.unwrap(Session.class).doReturningWork((connection) -> connection);
	}

}
