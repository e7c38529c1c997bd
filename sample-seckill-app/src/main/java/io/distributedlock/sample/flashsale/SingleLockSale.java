package io.distributedlock.sample.flashsale;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.sample.shop.ShopException;
import io.distributedlock.spring.DistributedLock;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Stages 1 to 3: the same steps under one lock for the whole stock. Only the place of the
 * lock differs.
 */
@Service
class SingleLockSale {

	private static final String DATABASE_LOCK = "sale-in-database";

	private static final String REDIS_LOCK = "sale-in-redis";

	private final Lock jvmLock = new ReentrantLock(true);

	private final SaleRepository sales;

	private final Fence fence;

	private final TransactionTemplate transaction;

	SingleLockSale(SaleRepository sales, Fence fence, TransactionTemplate transaction) {
		this.sales = sales;
		this.fence = fence;
		this.transaction = transaction;
	}

	/** Right with one instance. With two it oversells, since each has its own lock. */
	public void buyUnderJvmLock(String sale, String buyer) {
		this.jvmLock.lock();
		try {
			this.transaction.executeWithoutResult((status) -> sell(sale, buyer));
		}
		finally {
			this.jvmLock.unlock();
		}
	}

	@Transactional
	@DistributedLock(name = DATABASE_LOCK, key = "#sale", store = "jdbc")
	public void buyUnderDatabaseLock(String sale, String buyer) {
		this.fence.enter(DATABASE_LOCK, sale);
		sell(sale, buyer);
	}

	@Transactional
	@DistributedLock(name = REDIS_LOCK, key = "#sale", store = "redis")
	public void buyUnderRedisLock(String sale, String buyer) {
		this.fence.enter(REDIS_LOCK, sale);
		sell(sale, buyer);
	}

	private void sell(String sale, String buyer) {
		int stock = this.sales.stock(sale, Shard.FIRST);
		if (stock == 0) {
			throw this.sales.hasBought(sale, buyer) ? new ShopException.BoughtAlready(sale, buyer)
					: new ShopException.SoldOut(sale);
		}
		this.sales.createOrderAndSetStock(sale, buyer, Shard.FIRST, stock - 1);
	}

}
