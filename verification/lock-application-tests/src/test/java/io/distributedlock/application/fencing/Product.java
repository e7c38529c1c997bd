package io.distributedlock.application.fencing;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/**
 * What is sold.
 */
@Entity
class Product {

	@Id
	private long id;

	private int stock;

	@Column(updatable = false)
	private long fence;

	protected Product() {
	}

	int getStock() {
		return this.stock;
	}

	void setStock(int stock) {
		this.stock = stock;
	}

}
