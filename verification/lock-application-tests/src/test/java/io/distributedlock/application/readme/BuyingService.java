package io.distributedlock.application.readme;

/**
 * The method of the example, by which the test calls it.
 */
@FunctionalInterface
public interface BuyingService {

	Order buy(String productId, String userId);

}
