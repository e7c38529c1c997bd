package io.distributedlock.application.readme;

/**
 * What the example returns.
 *
 * @param productId what was sold
 * @param userId to whom
 */
public record Order(String productId, String userId) {
}
