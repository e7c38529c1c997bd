package io.distributedlock.sample.shop;

import java.sql.Types;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * The shop's SQL. Plain reads and plain writes: no {@code FOR UPDATE}, no condition on
 * the stock. Only {@link #enter} guards, for those who have a token to show.
 */
@Repository
class ShopRepository {

	private final JdbcClient jdbc;

	ShopRepository(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	Optional<Integer> stock(String productId) {
		return this.jdbc.sql("SELECT stock FROM product WHERE id = ?").param(productId).query(Integer.class).optional();
	}

	boolean hasBought(String productId, String userId) {
		return this.jdbc.sql("SELECT count(*) FROM purchase WHERE product_id = ? AND user_id = ?")
			.params(productId, userId)
			.query(Integer.class)
			.single() > 0;
	}

	/**
	 * Shows the token of the lock, before anything is read: from here to the commit
	 * nobody with another token comes to the product.
	 * @param productId which product
	 * @param token token of the lock under which this runs
	 * @throws ShopException if a later holder of the lock has been here
	 */
	void enter(String productId, long token) {
		int rows = this.jdbc.sql("UPDATE product SET fence = ? WHERE id = ? AND fence <= ?")
			.params(token, productId, token)
			.update();
		if (rows == 0) {
			refuseStale(productId, token);
		}
	}

	private void refuseStale(String productId, long token) {
		find(productId).ifPresent((product) -> {
			throw new ShopException.StaleToken("Stale fencing token " + token + " for product " + productId
					+ ". The latest token is " + product.fence() + ".");
		});
	}

	void writeStock(String productId, int stock) {
		this.jdbc.sql("UPDATE product SET stock = ? WHERE id = ?").params(stock, productId).update();
	}

	Order createOrder(String productId, String userId, @Nullable Long token) {
		long id = this.jdbc.sql("INSERT INTO purchase (product_id, user_id, token) VALUES (?, ?, ?) RETURNING id")
			.param(1, productId)
			.param(2, userId)
			.param(3, token, Types.BIGINT)
			.query(Long.class)
			.single();
		return new Order(id, productId, userId, token);
	}

	/**
	 * Begins a sale anew.
	 * @param productId which product
	 * @param stock units to sell
	 * @param token token of the lock under which this runs
	 */
	void open(String productId, int stock, long token) {
		int rows = this.jdbc.sql("""
				INSERT INTO product (id, stock, initial_stock, fence) VALUES (:id, :stock, :stock, :fence)
				ON CONFLICT (id) DO UPDATE
				SET stock = excluded.stock, initial_stock = excluded.initial_stock, fence = excluded.fence
				WHERE product.fence <= excluded.fence
				""").param("id", productId).param("stock", stock).param("fence", token).update();
		if (rows == 0) {
			refuseStale(productId, token);
		}
		this.jdbc.sql("DELETE FROM purchase WHERE product_id = ?").param(productId).update();
	}

	Optional<Product> find(String productId) {
		return this.jdbc.sql("""
				SELECT p.id, p.stock, p.initial_stock, p.fence, coalesce(sum(b.units), 0) AS orders,
				       count(*) FILTER (WHERE b.units > 1) AS buyers_twice
				FROM product p
				LEFT JOIN (SELECT product_id, count(*) AS units FROM purchase GROUP BY product_id, user_id) b
				       ON b.product_id = p.id
				WHERE p.id = ?
				GROUP BY p.id
				""")
			.param(productId)
			.query((row, number) -> new Product(row.getString("id"), row.getInt("stock"), row.getInt("initial_stock"),
					row.getInt("orders"), row.getInt("buyers_twice"), row.getLong("fence")))
			.optional();
	}

}
