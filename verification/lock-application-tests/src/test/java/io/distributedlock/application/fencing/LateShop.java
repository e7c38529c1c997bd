package io.distributedlock.application.fencing;

import io.distributedlock.LockContext;
import io.distributedlock.spring.DistributedLock;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * What is not enough: the token is compared when the stock is written, and not before.
 */
@Service
class LateShop implements Shop {

	private final JdbcTemplate jdbc;

	LateShop(JdbcTemplate jdbc) {
		this.jdbc = jdbc;
	}

	@Override
	@Transactional
	@DistributedLock(name = "stock", key = "#productId")
	public void sell(long productId) {
		long token = LockContext.current("stock").orElseThrow().fencingToken();
		int stock = this.jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, productId);
		if (this.jdbc.update("UPDATE product SET stock = ?, fence = ? WHERE id = ? AND fence <= ?", stock - 1, token,
				productId, token) == 0) {
			throw new StaleLockException("stale");
		}
	}

}
