package io.distributedlock.application.fencing;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;

/**
 * What is not enough either, without a transaction.
 */
@Service
class LateShopWithoutTransaction implements Shop {

	private final LockTemplate locks;

	private final JdbcTemplate jdbc;

	LateShopWithoutTransaction(LockTemplate locks, JdbcTemplate jdbc) {
		this.locks = locks;
		this.jdbc = jdbc;
	}

	@Override
	public void sell(long productId) {
		try (Lease lease = this.locks.acquire(LockRequest.of("stock", productId))) {
			int stock = this.jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, productId);
			if (this.jdbc.update("UPDATE product SET stock = ?, fence = ? WHERE id = ? AND fence <= ?", stock - 1,
					lease.fencingToken(), productId, lease.fencingToken()) == 0) {
				throw new StaleLockException("stale");
			}
		}
	}

}
