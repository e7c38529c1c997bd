package io.distributedlock.application.jpa;

import java.util.Map;

import io.distributedlock.spring.DistributedLock;

import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * The commonest application: a controller looks whether the product is there, and calls a
 * locked method that reads it again.
 */
@SpringBootApplication
class ShopApplication {

	@Service
	static class Shop {

		private final Products products;

		Shop(Products products) {
			this.products = products;
		}

		@Transactional
		@DistributedLock(name = "stock", key = "#id", waitTime = "30s")
		public int buy(String id) {
			Product product = this.products.findById(id).orElseThrow();
			if (product.stock == 0) {
				throw new SoldOutException();
			}
			return --product.stock;
		}

	}

	@RestController
	static class Controller {

		private final Products products;

		private final Shop shop;

		Controller(Products products, Shop shop) {
			this.products = products;
			this.shop = shop;
		}

		@PostMapping("/products/{id}/orders")
		Map<String, Object> buy(@PathVariable String id) {
			Product product = this.products.findById(id).orElseThrow();
			int left = this.shop.buy(id);
			// Lazily, in the view, and as the entity is now.
			return Map.of("left", left, "stock", product.stock, "reviews", product.reviews.size());
		}

		@GetMapping("/products/{id}")
		int stock(@PathVariable String id) {
			return this.products.findById(id).orElseThrow().stock;
		}

	}

	@ResponseStatus(HttpStatus.CONFLICT)
	static class SoldOutException extends RuntimeException {

		private static final long serialVersionUID = 1L;

	}

}
