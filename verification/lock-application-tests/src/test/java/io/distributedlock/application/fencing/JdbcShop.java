package io.distributedlock.application.fencing;

import io.distributedlock.LockContext;
import io.distributedlock.spring.DistributedLock;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * The recipe with JDBC.
 */
@Service
class JdbcShop implements Shop {

	private final JdbcTemplate jdbc;

	JdbcShop(JdbcTemplate jdbc) {
		this.jdbc = jdbc;
	}

	@Override
	@Transactional
	@DistributedLock(name = "stock", key = "#productId")
	public void sell(long productId) {
		long token = LockContext.current("stock").orElseThrow().fencingToken();
		if (jdbc.update("UPDATE product SET fence = ? WHERE id = ? AND fence <= ?", token, productId, token) == 0) {
			throw new StaleLockException("Product " + productId + " has seen a later token than " + token);
		}
		int stock = jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, productId);
		if (stock == 0) {
			throw new IllegalStateException("Product " + productId + " is sold out");
		}
		jdbc.update("UPDATE product SET stock = ? WHERE id = ?", stock - 1, productId);
	}

}
