package io.distributedlock.sample.flashsale;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

import io.distributedlock.sample.fencing.Fence;
import io.distributedlock.spring.DistributedLock;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * All that changes the stock of a shard, each under that shard's lock.
 */
@Service
@Transactional
class ShardService {

	static final String LOCK = "sale-shard";

	private static final int SHARDS = 8;

	private static final int MAX_ALLOTMENT = 250;

	private final SaleRepository sales;

	private final Fence fence;

	ShardService(SaleRepository sales, Fence fence) {
		this.sales = sales;
		this.fence = fence;
	}

	/**
	 * Sells one item.
	 * @return for each item that was taken in advance the id of its allotment; nothing if
	 * the shard was empty
	 */
	@DistributedLock(name = LOCK, key = { "#sale", "#shard" })
	public Optional<List<Long>> sell(String sale, int shard, String buyer, boolean takeInAdvance) {
		this.fence.enter(LOCK, sale, shard);
		int stock = this.sales.stock(sale, shard);
		if (stock == 0) {
			return Optional.empty();
		}
		// Less towards the end, so that other instances find something, too.
		int items = takeInAdvance ? Math.min(MAX_ALLOTMENT, stock / 2) : 0;
		this.sales.createOrderAndSetStock(sale, buyer, shard, stock - 1 - items);
		return Optional
			.of((items > 0) ? Collections.nCopies(items, this.sales.createAllotment(sale, shard, items)) : List.of());
	}

	/** The new shards need no lock: nobody sees them before the commit. */
	@DistributedLock(name = LOCK, key = { "#sale", "#shard" })
	public void split(String sale, int shard) {
		this.fence.enter(LOCK, sale, shard);
		if (this.sales.shards(sale).size() > 1) {
			return;
		}
		int stock = this.sales.stock(sale, shard);
		for (int other = 1; other < SHARDS; other++) {
			this.sales.createShard(sale, shard + other, stock / SHARDS);
		}
		this.sales.setStock(sale, shard, stock / SHARDS + stock % SHARDS);
	}

	@DistributedLock(name = LOCK, key = { "#sale", "#shard" })
	public void giveBack(String sale, int shard, Duration minAge) {
		this.fence.enter(LOCK, sale, shard);
		int unsold = this.sales.endAllotments(sale, shard, minAge);
		if (unsold > 0) {
			this.sales.setStock(sale, shard, this.sales.stock(sale, shard) + unsold);
		}
	}

	/** Gives back all that was taken from a shard, if it is still empty. */
	@DistributedLock(name = LOCK, key = { "#sale", "#shard" })
	public void refill(String sale, int shard) {
		this.fence.enter(LOCK, sale, shard);
		if (this.sales.stock(sale, shard) == 0) {
			this.sales.setStock(sale, shard, this.sales.endAllotments(sale, shard, Duration.ZERO));
		}
	}

}
