package io.distributedlock.sample.catalog;

import io.distributedlock.sample.shop.Checks;

import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Product pages over HTTP.
 */
@RestController
@RequestMapping("/api/catalog/{id}")
class CatalogController {

	private final CatalogService catalog;

	CatalogController(CatalogService catalog) {
		this.catalog = catalog;
	}

	@GetMapping
	ProductPage page(@PathVariable String id) {
		return this.catalog.page(Checks.id("id", id));
	}

	@PutMapping
	ProductPage changePrice(@PathVariable String id, @RequestBody Change change) {
		Checks.inRange("price", change.price(), 0, Integer.MAX_VALUE);
		return this.catalog.changePrice(Checks.id("id", id), change.price());
	}

	record Change(long price) {
	}

}
