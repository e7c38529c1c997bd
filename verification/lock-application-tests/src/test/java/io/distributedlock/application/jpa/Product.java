package io.distributedlock.application.jpa;

import java.util.ArrayList;
import java.util.List;

import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.OneToMany;

/**
 * What is sold. It has no {@code @Version}, as many have not.
 */
@Entity
public class Product {

	@Id
	String id;

	int stock;

	String note = "";

	@OneToMany(mappedBy = "product", cascade = CascadeType.ALL)
	List<Review> reviews = new ArrayList<>();

	protected Product() {
	}

	Product(String id, int stock) {
		this.id = id;
		this.stock = stock;
	}

}
