package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.Random;

import io.distributedlock.store.redis.OutcomesInGate;
import io.distributedlock.test.contract.BurstTest;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.DowngradeContractTests;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.RealTimeBench;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;
import io.distributedlock.test.UnreliableNetworkContractTests;
import io.distributedlock.test.contract.Seeds;
import io.distributedlock.testsupport.TcpProxy;

/**
 * The contract of all stores, over connections that block. A round trip takes 1 to 2 ms,
 * so many calls are in flight and overtake each other.
 */
@Tag("all")
class RedisJedisContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests,
		UnreliableNetworkContractTests {

	static RedisServerProcess redis;

	private static TcpProxy network;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		network = new TcpProxy(redis.port());
		Random random = new Random(Seeds.fixed(1));
		network.delayRequests(() -> Duration.ofNanos(random.nextLong(1_000_000, 2_000_000)));
	}

	@AfterAll
	static void stop() {
		network.close();
		redis.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore
			.builder(new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", network.port())))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

	@Override
	@BurstTest
	@Tag("gate")
	public void storeKeepsWhatLeasesPromiseOnAnUnreliableNetwork() {
		UnreliableNetworkContractTests.super.storeKeepsWhatLeasesPromiseOnAnUnreliableNetwork();
	}

}
