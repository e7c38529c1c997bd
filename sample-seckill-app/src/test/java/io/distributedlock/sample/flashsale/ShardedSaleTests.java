package io.distributedlock.sample.flashsale;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockInspector;
import io.distributedlock.sample.SeckillTest;
import io.distributedlock.sample.shop.ShopException;
import io.distributedlock.test.contract.Seeds;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What becomes of items that were taken in advance. A new {@link ShardedSale} stands for
 * an instance that has nothing in hand.
 */
@SeckillTest
class ShardedSaleTests {

	private final String sale = UUID.randomUUID().toString();

	@Autowired
	private ShardService shards;

	@Autowired
	private SaleRepository sales;

	@Autowired
	private OrderWriter orders;

	@Autowired
	private LockInspector locks;

	@Autowired
	private JdbcClient jdbc;

	@Autowired
	private TransactionTemplate transaction;

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4 })
	void whoeverDiesOrGivesBackExactlyTheStockIsSold(long seed) {
		SplittableRandom random = new SplittableRandom(Seeds.fixed(seed));
		int stock = random.nextInt(20, 80);
		openSplit(stock);
		ShardedSale[] instances = { instance(), instance(), instance() };
		for (int buyer = 0; buyer < stock; buyer++) {
			if (random.nextInt(8) == 0) {
				instances[random.nextInt(3)] = instance();
			}
			if (random.nextInt(4) == 0) {
				this.shards.giveBack(this.sale, random.nextInt(8), Duration.ZERO);
			}
			instances[random.nextInt(3)].buy(this.sale, "user-" + buyer);
			if (random.nextInt(8) == 0) {
				assertThatExceptionOfType(ShopException.BoughtAlready.class)
					.isThrownBy(() -> instances[0].buy(this.sale, "user-0"));
			}
		}
		for (ShardedSale instance : instances) {
			assertThatExceptionOfType(ShopException.SoldOut.class).isThrownBy(() -> instance.buy(this.sale, "late"));
		}
	}

	@Test
	void whatADeadInstanceHasTakenComesBackThoughNobodyAsks() {
		openSplit(800);
		allot("-1 hour");
		Awaitility.await().untilAsserted(() -> assertThat(stock()).isEqualTo(799));
	}

	@Test
	void givingBackWaitsForAnOrderThatIsNotCommittedAndCountsIt() {
		openSplit(800);
		long allotment = allot("1 hour");
		this.transaction.execute((status) -> {
			assertThat(this.sales.createOrdersFrom(allotment, List.of("bob"))).containsExactly("bob");
			CompletableFuture<Void> givingBack = CompletableFuture
				.runAsync(() -> this.shards.giveBack(this.sale, 0, Duration.ZERO));
			Awaitility.await()
				.until(() -> this.jdbc.sql("SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)")
					.query(Boolean.class)
					.single());
			return givingBack;
		}).join();
		assertThat(stock()).isEqualTo(798);
		assertThat(this.sales.createOrdersFrom(allotment, List.of("cid"))).isEmpty();
	}

	/** Sells an item, and dates its allotment before the application's job sees it. */
	private long allot(String fromNow) {
		return this.transaction.execute((status) -> {
			this.shards.sell(this.sale, 0, "ann", true);
			return this.jdbc.sql("UPDATE sale_allotment SET taken_at = now() + ?::interval WHERE sale = ? RETURNING id")
				.params(fromNow, this.sale)
				.query(Long.class)
				.single();
		});
	}

	private void openSplit(int stock) {
		this.sales.createShard(this.sale, Shard.FIRST, stock);
		this.shards.split(this.sale, Shard.FIRST);
	}

	private int stock() {
		return this.sales.shards(this.sale).stream().mapToInt(Shard::stock).sum();
	}

	private ShardedSale instance() {
		return new ShardedSale(this.shards, this.sales, this.orders, this.locks);
	}

}
