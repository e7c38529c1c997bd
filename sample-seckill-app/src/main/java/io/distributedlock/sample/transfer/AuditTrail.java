package io.distributedlock.sample.transfer;

import java.time.Duration;
import java.util.Optional;

import io.distributedlock.sample.shop.ShopException;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * One row for each transfer, done or refused.
 */
@Repository
class AuditTrail {

	private final JdbcClient jdbc;

	AuditTrail(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	void add(AuditEntry entry) {
		Transfer transfer = entry.transfer();
		int rows = this.jdbc
			.sql("""
					INSERT INTO transfer_audit (id, user_id, payer, payee, amount, result, waited_ms, payer_token, payee_token)
					VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING
					""")
			.params(transfer.id(), transfer.userId(), transfer.from(), transfer.to(), transfer.amount(),
					entry.result().name(), entry.waited().toMillis(), entry.fromToken(), entry.toToken())
			.update();
		if (rows == 0) {
			// By a transfer between other accounts, which has run under other locks.
			throw new ShopException.IdReused(transfer.id());
		}
	}

	Optional<AuditEntry> find(String id) {
		return this.jdbc.sql("SELECT * FROM transfer_audit WHERE id = ?").param(id).query((row, index) -> {
			Transfer transfer = new Transfer(id, row.getString("user_id"), row.getString("payer"),
					row.getString("payee"), row.getLong("amount"));
			return new AuditEntry(transfer, Transfer.Result.valueOf(row.getString("result")),
					Duration.ofMillis(row.getLong("waited_ms")), row.getLong("payer_token"),
					row.getLong("payee_token"));
		}).optional();
	}

	int paymentsInLastMinute(String account) {
		return this.jdbc.sql("""
				SELECT count(*) FROM transfer_audit
				WHERE payer = ? AND result = 'DONE' AND created_at > now() - interval '1 minute'
				""").param(account).query(Integer.class).single();
	}

}
