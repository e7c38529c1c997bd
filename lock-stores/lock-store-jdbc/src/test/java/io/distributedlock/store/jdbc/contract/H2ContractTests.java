package io.distributedlock.store.jdbc.contract;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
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

/**
 * The contract of all stores, on H2 in this JVM.
 */
@Tag("all")
@Tag("release")
class H2ContractTests extends LockStoreContractTests implements RealTimeBench, SignalContractTests,
		MessageContractTests, InspectQueueContractTests, SharedContractTests, DowngradeContractTests,
		PermitContractTests, FairContractTests, MultiContractTests, UnreliableNetworkContractTests {

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		pool = Databases.pool("jdbc:h2:mem:contract", 30);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	protected LockStore createStore(String instance) {
		return JdbcLockStore.builder(pool)
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

}
