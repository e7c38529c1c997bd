package io.distributedlock.sample.proof;

import java.util.Map;

import org.springframework.stereotype.Component;

/**
 * Orders for 5 articles from 11 accounts. One in ten fails, at each of the three steps in
 * turn: article 0 is out of stock, account 0 is empty, and nothing goes to Antarctica.
 */
@Component
class SagaProof implements Proof {

	private static final String SAGAS = "SELECT count(*) FROM saga WHERE id ^@ :id";

	private static final String HALF_DONE = SAGAS + " AND state NOT IN ('COMPLETED', 'CANCELLED')";

	@Override
	public String name() {
		return "saga";
	}

	@Override
	public int defaultSize() {
		return 500;
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException {
		trial.sql(
				"INSERT INTO article (id, stock, price) SELECT :id || '-' || n, least(n, 1) * :size, 100 FROM generate_series(0, 5) n")
			.update();
		trial.sql(
				"INSERT INTO account (id, balance) SELECT :id || '-' || n, least(n, 1) * :size * 100 FROM generate_series(0, 11) n")
			.update();
		String prefix = trial.id() + "-";
		trial.storm(trial.size(), (number) -> {
			int article = (number % 30 == 9) ? 0 : 1 + number % 5;
			int account = (number % 30 == 19) ? 0 : 1 + number % 11;
			String country = (number % 30 == 29) ? "AQ" : "DE";
			trial.balancer()
				.send(number, "PUT", "/api/sagas/" + prefix + number,
						Map.of("article", prefix + article, "account", prefix + account, "country", country))
				.expect(200, 202);
		});
		trial.await(() -> trial.number(HALF_DONE) == 0);
		return audit(trial);
	}

	private Finding audit(Trial trial) {
		long items = trial.number("""
				SELECT sum(abs(stock + (SELECT count(*) FROM saga_order WHERE article = a.id)
				  - CASE id WHEN :id || '-0' THEN 0 ELSE :size END))
				FROM article a WHERE id ^@ :id""");
		long cents = trial.number("""
				SELECT sum(abs(balance + (SELECT coalesce(sum(price), 0) FROM saga_order WHERE account = a.id)
				  - CASE id WHEN :id || '-0' THEN 0 ELSE :size * 100 END))
				FROM account a WHERE id ^@ :id""");
		int failing = trial.size() / 10;
		return Finding.of(
				(items == 0 && cents == 0) ? "Stock and balances are consistent"
						: Finding.text("Off by %,d items and %,d cents", items, cents),
				Figure.expecting(trial.size() - failing, "Orders",
						trial.number("SELECT count(*) FROM saga_order WHERE saga ^@ :id")),
				Figure.expecting(failing, "Failed and compensated", trial.number(SAGAS + " AND state = 'CANCELLED'")),
				Figure.expecting(0, "Incomplete sagas", trial.number(HALF_DONE)),
				Figure.expecting(0, "Items unaccounted for", items),
				Figure.expecting(0, "Cents unaccounted for", cents),
				Figure.of("Resumed by the recovery job", trial.number(SAGAS + " AND resumed > 0")));
	}

}
