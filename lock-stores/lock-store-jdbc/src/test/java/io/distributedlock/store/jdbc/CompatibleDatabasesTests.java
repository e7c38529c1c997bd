package io.distributedlock.store.jdbc;

import java.sql.DatabaseMetaData;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for databases that imitate a supported one (rule D29). Each is modelled by
 * editing the statements for a real database.
 */
@Tag("gate")
class CompatibleDatabasesTests {

	private static final String SKIP_LOCKED = "FOR UPDATE SKIP LOCKED";

	private final List<String> lockingQueries = new CopyOnWriteArrayList<>();

	@Test
	void rowsAreLockedEvenIfSkipLockedLocksNothing() {
		try (StoreFixture fixture = fixture(h2(), SKIP_LOCKED, "")) {
			assertThat(lockingQueriesOfRelease(fixture)).hasSize(1);
			assertThat(fixture.store.check()).singleElement().asString().contains("TiDB");
			assertThat(lockingQueriesOfRelease(fixture)).hasSize(1);
		}
	}

	@Test
	void verifiedSkipLockedNeedsNoAdditionalQuery() {
		try (StoreFixture fixture = fixture(h2(), SKIP_LOCKED, SKIP_LOCKED)) {
			assertThat(fixture.store.check()).isEmpty();
			assertThat(lockingQueriesOfRelease(fixture)).singleElement().asString().endsWith(SKIP_LOCKED);
		}
	}

	@Test
	void olderH2IsRejectedWithTheRequiredVersion() {
		DataSource older = Proxies.connections(h2(), (connection, method, arguments) -> {
			if (!method.getName().equals("getMetaData")) {
				return method.invoke(connection, arguments);
			}
			return Proxies.of(DatabaseMetaData.class,
					(query, values) -> query.getName().equals("getDatabaseMinorVersion") ? 2
							: query.invoke(connection.getMetaData(), values));
		});
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.builder(older).build())
			.withMessageContainingAll("H2 2.3.232 or later", "Upgrade com.h2database:h2");
	}

	@Test
	void missingSettingsOfPostgresAreReportedAtStartup() {
		try (PostgresServer server = PostgresServer.start()) {
			try (StoreFixture fixture = fixture(server.dataSource(), "enable_hashjoin", "unknown_setting")) {
				assertThat(lockingQueriesOfRelease(fixture)).hasSize(1);
				assertThat(fixture.store.check()).singleElement().asString().contains("CockroachDB");
			}
			try (StoreFixture fixture = fixture(server.dataSource(), "lock_timeout", "unknown_setting")) {
				assertThatExceptionOfType(StoreException.class).isThrownBy(fixture.store::check)
					.withMessageContaining("unknown_setting");
			}
		}
	}

	private List<String> lockingQueriesOfRelease(StoreFixture fixture) {
		LockKey key = LockKey.of("stock");
		AttemptId attempt = AttemptId.random();
		assertThat(fixture.acquire(key, attempt)).isInstanceOf(AcquireReply.Granted.class);
		this.lockingQueries.clear();
		assertThat(fixture.release(key, attempt)).isInstanceOf(ReleaseReply.Released.class);
		return this.lockingQueries;
	}

	private StoreFixture fixture(DataSource source, String text, String replacement) {
		Databases.initialize(source);
		DataSource edited = Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement")) {
				String sql = ((String) arguments[0]).replace(text, replacement);
				if (sql.contains("FOR UPDATE")) {
					this.lockingQueries.add(sql);
				}
				arguments[0] = sql;
			}
			return method.invoke(connection, arguments);
		});
		return new StoreFixture(
				StoreFixture.builder(edited).listen(false).commandTimeout(Duration.ofSeconds(20)).build());
	}

	private static DataSource h2() {
		JdbcDataSource source = new JdbcDataSource();
		source.setURL("jdbc:h2:mem:compatible" + System.nanoTime() + ";DB_CLOSE_DELAY=-1");
		return source;
	}

}
