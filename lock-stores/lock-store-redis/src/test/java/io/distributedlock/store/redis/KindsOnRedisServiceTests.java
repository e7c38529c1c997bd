package io.distributedlock.store.redis;

import java.util.List;
import java.util.function.UnaryOperator;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.store.redis.server.ServiceProxy;

/**
 * Every kind of lock, and several at once, behind one address that stands before several
 * shards.
 */
@Tag("long")
@Tag("release")
class KindsOnRedisServiceTests extends KindsOnRedisTests {

	private static ServiceProxy service;

	@BeforeAll
	static void startService() {
		service = new ServiceProxy(List.of(redis, redis, redis), UnaryOperator.identity());
	}

	@AfterAll
	static void stopService() {
		service.close();
	}

	@Override
	int port() {
		return service.port();
	}

}
