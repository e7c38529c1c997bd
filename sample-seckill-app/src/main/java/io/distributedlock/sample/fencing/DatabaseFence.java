package io.distributedlock.sample.fencing;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.sample.shop.ShopException;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * Keeps the highest token of each lock in a table. The row stays locked until the commit,
 * so whoever comes next reads what this transaction has written. So that a frozen holder
 * does not keep the row for ever, the database ends its transaction after ten idle
 * seconds.
 */
@Repository
class DatabaseFence implements Fence {

	private final JdbcClient jdbc;

	DatabaseFence(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	@Override
	@Transactional(propagation = Propagation.MANDATORY)
	public long enter(String name, Object... key) {
		LockKey lock = LockKey.of(name, key);
		long token = LockContext.current(lock)
			.orElseThrow(() -> new IllegalStateException("Lock " + lock
					+ " is not held. Pass the name and key of the method's @DistributedLock to Fence.enter."))
			.fencingToken();
		boolean entered = this.jdbc.sql("""
				INSERT INTO fence (name, token) VALUES (?, ?)
				ON CONFLICT (name) DO UPDATE SET token = excluded.token WHERE fence.token <= excluded.token
				RETURNING set_config('idle_in_transaction_session_timeout', '10s', true)
				""").params(lock.id(), token).query(String.class).optional().isPresent();
		if (!entered) {
			throw new ShopException.StaleToken("Stale fencing token " + token + " for lock " + lock);
		}
		return token;
	}

}
