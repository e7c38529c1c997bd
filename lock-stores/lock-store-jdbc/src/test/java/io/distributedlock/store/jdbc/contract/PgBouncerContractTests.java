package io.distributedlock.store.jdbc.contract;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PgBouncer;
import io.distributedlock.store.jdbc.server.PostgresServer;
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

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * The contract of all stores, on PostgreSQL through PgBouncer in transaction pooling, set
 * as the warning at the start says.
 */
@Tag("all")
@Tag("release")
class PgBouncerContractTests extends LockStoreContractTests
		implements RealTimeBench, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	private static PostgresServer server;

	private static PgBouncer bouncer;

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		assumeTrue(PgBouncer.isInstalled(), PgBouncer.INSTALL);
		server = PostgresServer.start();
		bouncer = PgBouncer.start(server, "transaction");
		pool = Databases.pool(bouncer.url(), 30);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		if (server != null) {
			pool.close();
			bouncer.close();
			server.close();
		}
	}

	@Override
	protected LockStore createStore(String instance) {
		return JdbcLockStore.builder(pool)
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.listen(false)
			.build();
	}

}
