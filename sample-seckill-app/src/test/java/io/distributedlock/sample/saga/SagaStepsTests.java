package io.distributedlock.sample.saga;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

import io.distributedlock.sample.SeckillTest;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A property of the state machine of sagas, by seeded chance.
 */
@SeckillTest
class SagaStepsTests {

	private static final int SAGAS = 8;

	private final String id = UUID.randomUUID().toString();

	@Autowired
	private SagaService service;

	@Autowired
	private SagaRepository sagas;

	@Autowired
	private JdbcClient jdbc;

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4, 5, 6 })
	void inWhateverOrderStepsAreDoneAndDoneAgainTheBooksAddUp(long seed) {
		SplittableRandom random = new SplittableRandom(Seeds.fixed(seed));
		int stock = random.nextInt(2, SAGAS);
		int balance = random.nextInt(1, SAGAS) * 10;
		this.jdbc.sql("INSERT INTO article VALUES (?, ?, 10)").params(this.id, stock).update();
		this.jdbc.sql("INSERT INTO account VALUES (?, ?)").params(this.id, balance).update();
		List<Saga> due = new ArrayList<>();
		for (int i = 0; i < SAGAS; i++) {
			this.sagas.begin(this.id + i, this.id, this.id, random.nextBoolean() ? "DE" : "AQ");
			due.add(this.sagas.find(this.id + i).orElseThrow());
		}
		while (!due.isEmpty()) {
			Saga before = due.remove(random.nextInt(due.size()));
			Saga after = this.service.step(before);
			if (!after.hasEnded()) {
				due.add(after);
			}
			if (random.nextInt(3) == 0) {
				due.add(before);
			}
		}
		long orders = number("SELECT count(*) FROM saga_order WHERE article = ?");
		assertThat(number("SELECT count(*) FROM saga WHERE article = ? AND state = 'COMPLETED'")).isEqualTo(orders);
		assertThat(number("SELECT count(failure) FROM saga WHERE article = ? AND state = 'CANCELLED'"))
			.isEqualTo(SAGAS - orders);
		assertThat(number("SELECT stock FROM article WHERE id = ?")).isNotNegative().isEqualTo(stock - orders);
		assertThat(number("SELECT balance FROM account WHERE id = ?")).isNotNegative().isEqualTo(balance - 10 * orders);
	}

	private long number(String sql) {
		return this.jdbc.sql(sql).param(this.id).query(Long.class).single();
	}

}
