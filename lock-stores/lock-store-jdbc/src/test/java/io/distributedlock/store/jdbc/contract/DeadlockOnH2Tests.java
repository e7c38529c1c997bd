package io.distributedlock.store.jdbc.contract;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.test.DeadlockContractTests;

/**
 * Deadlocks over JVMs that poll H2.
 */
@Tag("all")
@Tag("release")
class DeadlockOnH2Tests extends DeadlockContractTests {

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		pool = Databases.pool("jdbc:h2:mem:deadlocks", 30);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return JdbcLockStore.builder(pool).instanceId(instance).build();
	}

}
