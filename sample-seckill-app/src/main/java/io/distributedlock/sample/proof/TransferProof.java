package io.distributedlock.sample.proof;

import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

import org.springframework.stereotype.Component;

/**
 * Transfers in all directions between 40 accounts; one in fifty is too high for the risk
 * check.
 */
@Component
class TransferProof implements Proof {

	private static final int ACCOUNTS = 40;

	private static final long BALANCE = 100_000;

	@Override
	public String name() {
		return "transfer";
	}

	@Override
	public Finding run(Trial trial) throws InterruptedException {
		trial.sql("INSERT INTO account (id, balance) SELECT :id || '-' || n, :balance FROM generate_series(0, :last) n")
			.param("balance", BALANCE)
			.param("last", ACCOUNTS - 1)
			.update();
		String prefix = trial.id() + "-";
		AtomicInteger confirmed = new AtomicInteger();
		AtomicLong slowest = new AtomicLong();
		trial.storm(trial.size(), (number) -> {
			SplittableRandom random = new SplittableRandom(number);
			int from = random.nextInt(ACCOUNTS);
			int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
			int amount = (number % 50 == 49) ? 500_000 : random.nextInt(1, 5000);
			long sent = System.nanoTime();
			Answer answer = trial.balancer()
				.send(number, "PUT", "/api/transfers/" + prefix + number,
						Map.of("userId", "user-" + from, "from", prefix + from, "to", prefix + to, "amount", amount))
				.expect(200, 422);
			slowest.accumulateAndGet(System.nanoTime() - sent, Math::max);
			confirmed.addAndGet((answer.status() == 200) ? 1 : 0);
		});
		return audit(trial, confirmed.get(), Duration.ofNanos(slowest.get()));
	}

	private Finding audit(Trial trial, int confirmed, Duration slowest) {
		long gained = trial.number("SELECT sum(balance) FROM account WHERE id ^@ :id") - ACCOUNTS * BALANCE;
		long differing = trial.sql("""
				WITH done AS (SELECT * FROM transfer_audit WHERE id ^@ :id AND result = 'DONE')
				SELECT count(*) FROM account a WHERE id ^@ :id AND balance <> :balance
				  + (SELECT coalesce(sum(amount), 0) FROM done WHERE payee = a.id)
				  - (SELECT coalesce(sum(amount), 0) FROM done WHERE payer = a.id)
				""").param("balance", BALANCE).query(Long.class).single();
		String rows = " FROM transfer_audit WHERE id ^@ :id";
		long done = trial.number("SELECT count(*)" + rows + " AND result = 'DONE'");
		return Finding.of(
				(gained == 0) ? "The total balance is unchanged"
						: Finding.text("%,d cents %s", Math.abs(gained), (gained > 0) ? "were created" : "were lost"),
				Figure.expecting(trial.size(), "Audit rows", trial.number("SELECT count(*)" + rows)),
				new Figure("Completed", done, done == 0 || done != confirmed),
				Figure.of("Rejected (risk check or insufficient funds)",
						trial.number("SELECT count(*)" + rows + " AND result <> 'DONE'")),
				Figure.expecting(0, "Change of the total balance, cents", gained),
				Figure.expecting(0, "Balances that differ from the audit log", differing),
				Figure.expecting(0, "Deadlocks", trial.balancer().retries().getOrDefault("deadlock", 0)),
				Figure.of("Longest wait before the transfer, ms", trial.number("SELECT max(waited_ms)" + rows)),
				Figure.of("Slowest response with retries, ms", slowest.toMillis()));
	}

}
