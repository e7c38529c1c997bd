package io.distributedlock.application.fencing;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;

/**
 * The recipe where no transaction is around the read and the write.
 */
@Service
class ShopWithoutTransaction implements Shop {

	private final LockTemplate locks;

	private final JdbcTemplate jdbc;

	ShopWithoutTransaction(LockTemplate locks, JdbcTemplate jdbc) {
		this.locks = locks;
		this.jdbc = jdbc;
	}

	@Override
	public void sell(long productId) {
		try (Lease lease = this.locks.acquire(LockRequest.of("stock", productId))) {
			long token = lease.fencingToken();
			require(this.jdbc.update("UPDATE product SET fence = ? WHERE id = ? AND fence <= ?", token, productId,
					token));
			int stock = this.jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, productId);
			require(this.jdbc.update("UPDATE product SET stock = ? WHERE id = ? AND fence = ?", stock - 1, productId,
					token));
		}
	}

	private static void require(int rows) {
		if (rows == 0) {
			throw new StaleLockException("stale");
		}
	}

}
