package io.distributedlock.application.fencing;

import io.distributedlock.LockContext;
import io.distributedlock.spring.DistributedLock;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * The recipe with JPA.
 */
@Service
class JpaShop implements Shop {

	private final ProductRepository products;

	JpaShop(ProductRepository products) {
		this.products = products;
	}

	@Override
	@Transactional
	@DistributedLock(name = "stock", key = "#productId")
	public void sell(long productId) {
		long token = LockContext.current("stock").orElseThrow().fencingToken();
		if (products.enter(productId, token) == 0) {
			throw new StaleLockException("Product " + productId + " has seen a later token than " + token);
		}
		Product product = products.findById(productId).orElseThrow();
		product.setStock(product.getStock() - 1);
	}

}
