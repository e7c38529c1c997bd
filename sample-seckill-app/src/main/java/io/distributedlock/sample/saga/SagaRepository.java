package io.distributedlock.sample.saga;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * The SQL of sagas, and of the articles and orders that they change.
 */
@Repository
class SagaRepository {

	private final JdbcClient jdbc;

	SagaRepository(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	/** Returns false if the id is taken, or article or account are unknown. */
	boolean begin(String id, String article, String account, String country) {
		return this.jdbc.sql("""
				INSERT INTO saga (id, article, account, country, price, state)
				SELECT ?, article.id, account.id, ?, price, 'RESERVING' FROM article, account
				WHERE article.id = ? AND account.id = ?
				ON CONFLICT DO NOTHING
				""").params(id, country, article, account).update() == 1;
	}

	Optional<Saga> find(String id) {
		return this.jdbc.sql("SELECT * FROM saga WHERE id = ?").param(id).query(Saga.class).optional();
	}

	/** Returns false if somebody else has done the step. */
	boolean advance(Saga saga, Saga.State next) {
		return advance(saga, next, saga.failure());
	}

	boolean advance(Saga saga, Saga.State next, @Nullable String failure) {
		return this.jdbc.sql("UPDATE saga SET state = ?, failure = ?, touched_at = now() WHERE id = ? AND state = ?")
			.params(next.name(), failure, saga.id(), saga.state().name())
			.update() == 1;
	}

	/** Other instances leave them alone until that time has passed once more. */
	List<Saga> claimAbandoned(Duration untouched) {
		return this.jdbc.sql("""
				UPDATE saga SET touched_at = now(), resumed = resumed + 1 WHERE id IN (
				  SELECT id FROM saga WHERE state NOT IN ('COMPLETED', 'CANCELLED') AND touched_at < now() - ?::interval
				  ORDER BY touched_at LIMIT 100 FOR UPDATE SKIP LOCKED)
				RETURNING *
				""").param(untouched.toString()).query(Saga.class).list();
	}

	int stock(String article) {
		return this.jdbc.sql("SELECT stock FROM article WHERE id = ?").param(article).query(Integer.class).single();
	}

	void setStock(String article, int stock) {
		this.jdbc.sql("UPDATE article SET stock = ? WHERE id = ?").params(stock, article).update();
	}

	void createOrder(Saga saga) {
		this.jdbc.sql("INSERT INTO saga_order (saga, article, account, price) VALUES (?, ?, ?, ?)")
			.params(saga.id(), saga.article(), saga.account(), saga.price())
			.update();
	}

}
