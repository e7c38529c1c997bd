package io.distributedlock.application.readme;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/**
 * The stock that the example reads and writes in two steps.
 */
@Repository
public class Products {

	private final JdbcClient database;

	public Products(JdbcClient database) {
		this.database = database;
	}

	public void add(String productId, int stock) {
		this.database.sql("INSERT INTO readme_product VALUES (?, ?)").params(productId, stock).update();
	}

	public int stock(String productId) {
		return this.database.sql("SELECT stock FROM readme_product WHERE id = ?")
			.param(productId)
			.query(Integer.class)
			.single();
	}

	public void setStock(String productId, int stock) {
		this.database.sql("UPDATE readme_product SET stock = ? WHERE id = ?").params(stock, productId).update();
	}

}
