package io.distributedlock.application.jpa;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;

/**
 * What a buyer says of a product.
 */
@Entity
public class Review {

	@Id
	@GeneratedValue
	Long id;

	@ManyToOne
	Product product;

	String text;

	protected Review() {
	}

	Review(Product product, String text) {
		this.product = product;
		this.text = text;
	}

}
