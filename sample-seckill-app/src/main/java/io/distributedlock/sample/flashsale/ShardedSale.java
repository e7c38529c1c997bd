package io.distributedlock.sample.flashsale;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.sample.shop.ShopException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;

/**
 * Stage 4. When buyers queue for a product, its stock is split into shards. A buyer who
 * gets the lock of a shard takes further items along, an <em>allotment</em>, which this
 * instance sells without any lock. {@link OrderWriter} commits these orders in batches.
 * <p>
 * Why it is safe: in the database an item is in a shard, in an allotment, or sold. Each
 * item of an allotment is in the memory of one instance, and is taken from there once. An
 * order needs the allotment's row, and giving back deletes that row before it counts the
 * orders. So anybody may give back any allotment at any time, whether its instance is
 * dead, paused or selling.
 */
@Service
class ShardedSale {

	/** A product is hot when so many of its buyers had to wait lately. */
	private static final int HOT_WAITS = 16;

	private static final Duration ALLOTMENT_LIFETIME = Duration.ofSeconds(3);

	private static final Logger logger = LoggerFactory.getLogger(ShardedSale.class);

	/** By sale, for each item that was taken in advance the id of its allotment. */
	private final Map<String, Queue<Long>> itemsInHand = new ConcurrentHashMap<>();

	private final ShardVisits visits = new ShardVisits();

	private final ShardService shards;

	private final SaleRepository sales;

	private final OrderWriter orders;

	private final LockInspector locks;

	ShardedSale(ShardService shards, SaleRepository sales, OrderWriter orders, LockInspector locks) {
		this.shards = shards;
		this.sales = sales;
		this.orders = orders;
		this.locks = locks;
	}

	void buy(String sale, String buyer) {
		boolean sold = false;
		while (!sold) {
			sold = sellItemInHand(sale, buyer) || sellFromShards(sale, buyer);
		}
	}

	private boolean sellItemInHand(String sale, String buyer) {
		Queue<Long> items = itemsInHand(sale);
		for (Long allotment = items.poll(); allotment != null; allotment = items.poll()) {
			if (this.orders.createOrderFrom(allotment, buyer)) {
				return true;
			}
			if (this.sales.hasBought(sale, buyer)) {
				items.add(allotment);
				throw new ShopException.BoughtAlready(sale, buyer);
			}
			// The allotment has been given back.
			items.removeIf(allotment::equals);
		}
		return false;
	}

	/** Returns false if the stock has moved, and is worth another look. */
	private boolean sellFromShards(String sale, String buyer) {
		List<Shard> all = new ArrayList<>(this.sales.shards(sale));
		boolean split = all.size() > 1;
		if (!split && isHot(sale)) {
			this.visits.makeOrAwait(sale, Shard.FIRST, () -> this.shards.split(sale, Shard.FIRST));
			return false;
		}
		// Each buyer begins at a shard of its own.
		Collections.rotate(all, buyer.hashCode());
		for (Shard shard : all) {
			if (shard.stock() > 0) {
				return split ? sellAndTakeMore(sale, shard.number(), buyer)
						: this.shards.sell(sale, shard.number(), buyer, false).isPresent();
			}
		}
		// Nobody hears "sold out" while an instance may have items in hand.
		for (Shard shard : all) {
			if (shard.allotted()) {
				this.visits.makeOrAwait(sale, shard.number(), () -> this.shards.refill(sale, shard.number()));
				return false;
			}
		}
		throw this.sales.hasBought(sale, buyer) ? new ShopException.BoughtAlready(sale, buyer)
				: new ShopException.SoldOut(sale);
	}

	private boolean sellAndTakeMore(String sale, int shard, String buyer) {
		AtomicBoolean sold = new AtomicBoolean();
		this.visits.makeOrAwait(sale, shard, () -> this.shards.sell(sale, shard, buyer, true).ifPresent((items) -> {
			itemsInHand(sale).addAll(items);
			sold.set(true);
		}));
		return sold.get();
	}

	private boolean isHot(String sale) {
		LockKey key = LockKey.of(ShardService.LOCK, sale, Shard.FIRST);
		return this.locks.hotKeys().stream().anyMatch((hot) -> hot.key().equals(key) && hot.waits() >= HOT_WAITS);
	}

	private Queue<Long> itemsInHand(String sale) {
		return this.itemsInHand.computeIfAbsent(sale, (absent) -> new ConcurrentLinkedQueue<>());
	}

	/** Gives back what was not sold in time, for all instances, the dead ones too. */
	@Scheduled(fixedDelayString = "1s")
	void giveBackOldAllotments() {
		for (SaleRepository.ShardId shard : this.sales.shardsWithAllotments(ALLOTMENT_LIFETIME)) {
			try {
				this.shards.giveBack(shard.sale(), shard.number(), ALLOTMENT_LIFETIME);
			}
			catch (LockNotAcquiredException ex) {
				logger.info("Could not return preallocated stock. The next run will retry: {}", ex.getMessage());
			}
		}
		this.itemsInHand.keySet().retainAll(this.sales.salesWithAllotments());
	}

}
