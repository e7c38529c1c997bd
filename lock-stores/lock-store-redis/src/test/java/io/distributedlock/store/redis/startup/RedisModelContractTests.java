package io.distributedlock.store.redis.startup;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.OutcomesInGate;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.server.ServiceProxy;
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
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;

import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * The store contract on a server with the {@linkplain ServerModel differences} that the
 * system property {@code lock.test.models} lists.
 */
@Tag("all")
@Tag("release")
class RedisModelContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	private static final List<ServerModel> MODELS = Stream
		.of(System.getProperty("lock.test.models", "INTEGER_TIME,REDIS_6_0").split(","))
		.map(ServerModel::valueOf)
		.toList();

	private static RedisServerProcess redis;

	private static ServiceProxy service;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		service = new ServiceProxy(List.of(redis), (script) -> {
			String changed = script;
			for (ServerModel model : MODELS) {
				changed = model.apply(changed);
			}
			return changed;
		});
	}

	@AfterAll
	static void stop() {
		service.close();
		redis.close();
	}

	@BeforeEach
	void skipNotificationsWhereScriptsCannotPublish(TestInfo test) {
		Method method = test.getTestMethod().orElseThrow();
		if (method.getDeclaringClass() == SignalContractTests.class
				|| method.getName().equals("theHolderIsToldOfAForcedRelease")) {
			assumeThat(MODELS).doesNotContain(ServerModel.SHARDED_PUBLISH);
		}
	}

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(StoreFixture.lettuceFactory(service.port()))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

}
