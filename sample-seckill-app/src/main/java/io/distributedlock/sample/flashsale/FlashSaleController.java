package io.distributedlock.sample.flashsale;

import java.util.List;

import io.distributedlock.sample.shop.Checks;
import io.distributedlock.sample.shop.ShopException;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * The four stages over HTTP. Each has a stock of its own: their locks know nothing of
 * each other.
 */
@RestController
@RequestMapping("/api/flash-sales/{productId}/stages/{stage}")
class FlashSaleController {

	private static final int MAX_STOCK = 1_000_000;

	private final SingleLockSale singleLock;

	private final ShardedSale sharded;

	private final SaleRepository sales;

	FlashSaleController(SingleLockSale singleLock, ShardedSale sharded, SaleRepository sales) {
		this.singleLock = singleLock;
		this.sharded = sharded;
		this.sales = sales;
	}

	@PostMapping
	@ResponseStatus(HttpStatus.CREATED)
	void open(@PathVariable String productId, @PathVariable int stage, @RequestBody Opening opening) {
		Checks.inRange("stock", opening.stock(), 0, MAX_STOCK);
		if (!this.sales.createShard(sale(productId, stage), Shard.FIRST, opening.stock())) {
			throw new ShopException.IdReused(productId);
		}
	}

	@GetMapping
	List<Shard> shards(@PathVariable String productId, @PathVariable int stage) {
		return this.sales.shards(sale(productId, stage));
	}

	@PutMapping("/orders/{userId}")
	@ResponseStatus(HttpStatus.CREATED)
	void buy(@PathVariable String productId, @PathVariable int stage, @PathVariable String userId) {
		String sale = sale(productId, stage);
		Checks.id("user id", userId);
		switch (stage) {
			case 1 -> this.singleLock.buyUnderJvmLock(sale, userId);
			case 2 -> this.singleLock.buyUnderDatabaseLock(sale, userId);
			case 3 -> this.singleLock.buyUnderRedisLock(sale, userId);
			default -> this.sharded.buy(sale, userId);
		}
	}

	private static String sale(String productId, int stage) {
		Checks.inRange("stage", stage, 1, 4);
		return Checks.id("product id", productId) + "." + stage;
	}

	record Opening(int stock) {
	}

}
