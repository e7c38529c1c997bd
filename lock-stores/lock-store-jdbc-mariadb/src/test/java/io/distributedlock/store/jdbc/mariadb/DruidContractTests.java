package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallFilter;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The contract of all stores on a Druid pool with its SQL firewall enabled.
 */
@Tag("all")
class DruidContractTests extends LockStoreContractTests implements QueueContractTests, SignalContractTests,
		MessageContractTests, InspectContractTests, InspectQueueContractTests, SharedContractTests,
		DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	private static DruidDataSource pool;

	@BeforeAll
	static void start() throws SQLException {
		pool = new DruidDataSource();
		pool.setUrl(MariaDbServer.shared().url("mysql", MariaDbServer.shared().newDatabase()));
		pool.setFilters("stat,wall");
		pool.setMaxActive(30);
		List<String> schema = JdbcLockStore.schemaStatements(pool, "distributed_lock");
		try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
			for (String sql : schema) {
				statement.execute(sql);
			}
		}
	}

	@Test
	void firewallRejectsNoStatementOfTheStartupCheck() {
		try (JdbcLockStore store = JdbcLockStore.builder(pool).commandTimeout(Duration.ofSeconds(10)).build()) {
			assertThat(store.check()).isEmpty();
		}
	}

	@AfterAll
	static void stop() {
		try (DruidDataSource closing = pool) {
			WallFilter wall = closing.unwrap(WallFilter.class);
			assertThat(wall.getProvider().getBlackList()).as("statements that the firewall rejected").isEmpty();
		}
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
