package io.distributedlock.sample.flashsale;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import io.distributedlock.sample.shop.ShopException;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * The SQL of all four stages. "One to a buyer" is the primary key of orders: in stage 4
 * two clicks of a buyer meet at no lock.
 */
@Repository
class SaleRepository {

	private final JdbcClient jdbc;

	SaleRepository(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	/** Returns false if there is such a shard already. */
	boolean createShard(String sale, int shard, int stock) {
		return this.jdbc.sql("INSERT INTO sale_shard (sale, number, stock) VALUES (?, ?, ?) ON CONFLICT DO NOTHING")
			.params(sale, shard, stock)
			.update() == 1;
	}

	/** One statement, so that no item is missed on its way back to a shard. */
	List<Shard> shards(String sale) {
		List<Shard> shards = this.jdbc.sql("""
				SELECT number, stock, EXISTS (SELECT FROM sale_allotment a WHERE a.sale = s.sale AND a.shard = s.number)
				FROM sale_shard s WHERE sale = ? ORDER BY number
				""")
			.param(sale)
			.query((row, index) -> new Shard(row.getInt(1), row.getInt(2), row.getBoolean(3)))
			.list();
		if (shards.isEmpty()) {
			throw new ShopException.NotFound("sale", sale);
		}
		return shards;
	}

	int stock(String sale, int shard) {
		return this.jdbc.sql("SELECT stock FROM sale_shard WHERE sale = ? AND number = ?")
			.params(sale, shard)
			.query(Integer.class)
			.optional()
			.orElseThrow(() -> new ShopException.NotFound("sale", sale));
	}

	void setStock(String sale, int shard, int stock) {
		this.jdbc.sql("UPDATE sale_shard SET stock = ? WHERE sale = ? AND number = ?")
			.params(stock, sale, shard)
			.update();
	}

	/** One statement, because each round trip adds to the time that the lock is held. */
	void createOrderAndSetStock(String sale, String buyer, int shard, int stock) {
		int rows = this.jdbc.sql("""
				WITH created AS (INSERT INTO sale_order (sale, buyer) VALUES (?, ?) ON CONFLICT DO NOTHING RETURNING 1)
				UPDATE sale_shard SET stock = ? WHERE sale = ? AND number = ? AND EXISTS (SELECT FROM created)
				""").params(sale, buyer, stock, sale, shard).update();
		if (rows == 0) {
			throw new ShopException.BoughtAlready(sale, buyer);
		}
	}

	/**
	 * Returns the buyers whose order was created: none if the allotment has ended, and
	 * none who already had an order. Orders do not wait for each other at
	 * {@code FOR KEY SHARE}, but a {@code DELETE} waits for them. Two batches cannot
	 * deadlock, because each locks one allotment and then its buyers in sorted order.
	 */
	List<String> createOrdersFrom(long allotment, List<String> buyers) {
		return this.jdbc.sql("""
				WITH allotment AS (SELECT sale, id FROM sale_allotment WHERE id = ? FOR KEY SHARE)
				INSERT INTO sale_order (sale, buyer, allotment)
				SELECT sale, buyer, id FROM allotment, unnest(?) AS buyer ORDER BY buyer
				ON CONFLICT DO NOTHING RETURNING buyer
				""").params(allotment, buyers.toArray(String[]::new)).query((row, index) -> row.getString(1)).list();
	}

	boolean hasBought(String sale, String buyer) {
		return this.jdbc.sql("SELECT EXISTS (SELECT FROM sale_order WHERE sale = ? AND buyer = ?)")
			.params(sale, buyer)
			.query(Boolean.class)
			.single();
	}

	long createAllotment(String sale, int shard, int items) {
		return this.jdbc.sql("INSERT INTO sale_allotment (sale, shard, items) VALUES (?, ?, ?) RETURNING id")
			.params(sale, shard, items)
			.query(Long.class)
			.single();
	}

	/**
	 * Returns how many of their items were not sold. Two statements under
	 * {@code READ COMMITTED}: only the second sees the orders that the first has waited
	 * for.
	 */
	int endAllotments(String sale, int shard, Duration minAge) {
		List<Allotment> ended = this.jdbc.sql("""
				DELETE FROM sale_allotment
				WHERE sale = ? AND shard = ? AND greatest(now() - taken_at, '0') >= ?::interval
				RETURNING id, items
				""").params(sale, shard, minAge.toString()).query(Allotment.class).list();
		if (ended.isEmpty()) {
			return 0;
		}
		int sold = this.jdbc.sql("SELECT count(*) FROM sale_order WHERE allotment = ANY (?)")
			.param(ended.stream().mapToLong(Allotment::id).toArray())
			.query(Integer.class)
			.single();
		return ended.stream().mapToInt(Allotment::items).sum() - sold;
	}

	List<ShardId> shardsWithAllotments(Duration minAge) {
		return this.jdbc
			.sql("SELECT DISTINCT sale, shard AS number FROM sale_allotment WHERE taken_at <= now() - ?::interval")
			.param(minAge.toString())
			.query(ShardId.class)
			.list();
	}

	Set<String> salesWithAllotments() {
		return this.jdbc.sql("SELECT DISTINCT sale FROM sale_allotment").query(String.class).set();
	}

	record ShardId(String sale, int number) {
	}

	record Allotment(long id, int items) {
	}

}
