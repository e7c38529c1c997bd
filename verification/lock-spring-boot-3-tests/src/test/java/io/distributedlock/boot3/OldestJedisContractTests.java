package io.distributedlock.boot3;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;

import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

/**
 * The store contract with the oldest supported Jedis.
 */
class OldestJedisContractTests extends RedisContract {

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(new JedisConnectionFactory(server())).instanceId(instance).build();
	}

}
