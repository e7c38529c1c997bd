package io.distributedlock.application.readme;

import java.util.List;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * The orders that the example creates.
 */
@Repository
public class Orders {

	private final JdbcClient database;

	public Orders(JdbcClient database) {
		this.database = database;
	}

	public Order create(String productId, String userId) {
		this.database.sql("INSERT INTO readme_order VALUES (?, ?)").params(productId, userId).update();
		return new Order(productId, userId);
	}

	public List<Order> of(String productId) {
		return this.database.sql("SELECT product_id, user_id FROM readme_order WHERE product_id = ?")
			.param(productId)
			.query(Order.class)
			.list();
	}

}
