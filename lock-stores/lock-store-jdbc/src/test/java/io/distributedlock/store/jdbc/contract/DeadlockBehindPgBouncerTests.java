package io.distributedlock.store.jdbc.contract;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PgBouncer;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.test.DeadlockContractTests;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Deadlocks over JVMs that PostgreSQL cannot notify, since PgBouncer is in between.
 */
@Tag("all")
@Tag("release")
class DeadlockBehindPgBouncerTests extends DeadlockContractTests {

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
		return JdbcLockStore.builder(pool).instanceId(instance).build();
	}

}
