package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for a command that times out while the store waits for a connection.
 */
@Tag("gate")
class TimedOutCommandTests {

	private final AtomicReference<CompletableFuture<Void>> poolAvailable = new AtomicReference<>(
			CompletableFuture.completedFuture(null));

	@Test
	void commandThatWasReportedAsNotExecutedHasNoEffect() {
		try (PostgresServer server = PostgresServer.start(); HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(server.url());
			Databases.initialize(pool);
			// A single worker runs the commands one after another.
			try (StoreFixture fixture = new StoreFixture(StoreFixture.builder(exhaustible(pool))
				.commandTimeout(StoreFixture.TIMEOUT)
				.parallelism(1)
				.build())) {
				LockKey key = LockKey.of("stock");
				AttemptId attempt = AttemptId.random();
				prepareStatements(fixture, key);
				assertThat(fixture.acquire(key, attempt)).isInstanceOf(AcquireReply.Granted.class);
				releaseWithoutConnection(fixture, key, attempt);
				assertThat(fixture.renew(key, attempt)).isEqualTo(RenewReply.RENEWED);
			}
		}
	}

	/**
	 * A late statement has a timeout of one millisecond, which is enough only if the
	 * database has already planned it.
	 */
	private static void prepareStatements(StoreFixture fixture, LockKey key) {
		for (int i = 0; i < 10; i++) {
			AttemptId attempt = AttemptId.random();
			fixture.acquire(key, attempt);
			fixture.release(key, attempt);
		}
	}

	private void releaseWithoutConnection(StoreFixture fixture, LockKey key, AttemptId attempt) {
		ReleaseCommand release = new ReleaseCommand(key, attempt, Duration.ZERO, Duration.ofMillis(200));
		this.poolAvailable.set(new CompletableFuture<>());
		try {
			assertThatExceptionOfType(StoreException.class)
				.isThrownBy(() -> StoreFixture.get(fixture.store.release(release)))
				.matches((ex) -> !ex.mayHaveExecuted());
		}
		finally {
			this.poolAvailable.get().complete(null);
		}
	}

	private DataSource exhaustible(DataSource source) {
		return Proxies.of(DataSource.class, (method, arguments) -> {
			this.poolAvailable.get().join();
			return method.invoke(source, arguments);
		});
	}

}
