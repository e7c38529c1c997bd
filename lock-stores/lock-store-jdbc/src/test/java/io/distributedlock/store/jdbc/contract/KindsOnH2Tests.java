package io.distributedlock.store.jdbc.contract;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.test.KindsContractTests;

import static io.distributedlock.test.RealTimeBench.PERIOD;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * Every kind of lock, of three JVMs over one H2.
 */
@Tag("all")
@Isolated("many threads")
class KindsOnH2Tests extends KindsContractTests {

	private static final String URL = "jdbc:h2:mem:kinds";

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		pool = Databases.pool(URL, 2);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return JdbcLockStore.builder(closing(Databases.pool(URL, 10)))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.build();
	}

	@Override
	protected void assertNothingLeft() {
		assertThat(Databases.lockedKeys(pool)).isEmpty();
	}

}
