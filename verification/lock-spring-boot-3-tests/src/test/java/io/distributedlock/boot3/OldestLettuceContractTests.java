package io.distributedlock.boot3;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * The store contract with the oldest supported Lettuce.
 */
class OldestLettuceContractTests extends RedisContract {

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(new LettuceConnectionFactory(server())).instanceId(instance).build();
	}

}
