package io.distributedlock.store.redis.redlock;

import java.time.Duration;

import io.distributedlock.spi.options.StoreOptions;

/**
 * What is set for all servers of a Redlock alike.
 *
 * @param storeName the name under which the store is shown
 * @param prefix what all keys begin with
 * @param nodeTimeout how long one server may take to answer
 * @param options what is set for stores of any kind
 */
public record RedlockSettings(String storeName, String prefix, Duration nodeTimeout, StoreOptions options) {
}
