package io.distributedlock.boot3;

import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.DowngradeContractTests;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.QueueContractTests;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;

/**
 * The store contract on Redis, for the clients of the oldest supported Spring Boot.
 */
@Tag("all")
abstract class RedisContract extends LockStoreContractTests implements DowngradeContractTests, FairContractTests,
		InspectContractTests, InspectQueueContractTests, MessageContractTests, MultiContractTests, PermitContractTests,
		QueueContractTests, SharedContractTests, SignalContractTests {

	private static RedisServerProcess redis;

	@BeforeAll
	static void startRedis() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stopRedis() {
		redis.close();
	}

	static RedisStandaloneConfiguration server() {
		return new RedisStandaloneConfiguration("127.0.0.1", redis.port());
	}

}
