package io.distributedlock.store.jdbc.mariadb;

import java.time.Duration;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.JdbcLockStore;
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
import io.distributedlock.test.UnreliableNetworkContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/**
 * The contract of all stores, on MariaDB.
 */
@Tag("gate")
class MariaDbContractTests extends LockStoreContractTests
		implements QueueContractTests, SignalContractTests, MessageContractTests, InspectContractTests,
		InspectQueueContractTests, SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests,
		MultiContractTests, UnreliableNetworkContractTests {

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		pool = MariaDbServer.shared().pool("mariadb");
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return JdbcLockStore.builder(pool).instanceId(instance).queueEntryTtl(queueEntryTtl()).build();
	}

	/** A place has to outlast a dozen slow commands of others. */
	@Override
	public Duration queueEntryTtl() {
		return Duration.ofSeconds(3);
	}

}
