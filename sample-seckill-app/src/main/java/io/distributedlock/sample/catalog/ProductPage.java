package io.distributedlock.sample.catalog;

import java.util.UUID;

/**
 * What customers see of a product.
 *
 * @param id which product
 * @param price in cents
 * @param version one more with each change of the price
 * @param loadId another one each time that the page is read from the database
 */
record ProductPage(String id, long price, long version, UUID loadId) {
}
