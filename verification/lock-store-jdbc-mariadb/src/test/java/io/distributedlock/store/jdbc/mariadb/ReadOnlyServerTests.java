package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A server that was the primary and is none any more, whoever may still write to it.
 */
@ResourceLock("whether users may write")
@Tag("gate")
class ReadOnlyServerTests {

	private static MariaDbServer server;

	/** Long enough for a new connection on a busy machine. */
	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final LockKey key = LockKey.of("stock", AttemptId.random().toString());

	@BeforeAll
	static void start() {
		server = MariaDbServer.start();
	}

	@AfterEach
	void writable() {
		readOnly(false);
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void isAnOutageWhateverItIsAskedAndItsConnectionsAreGivenUp(String driver) throws SQLException {
		try (HikariDataSource pool = server.poolWithoutRights(driver);
				Commands commands = new Commands(JdbcLockStore.builder(pool).commandTimeout(TIMEOUT).build(),
						TIMEOUT)) {
			AttemptId holder = AttemptId.random();
			assertThat(commands.acquire(this.key, holder)).isInstanceOf(Granted.class);
			long connection = connection(pool);
			readOnly(true);
			AttemptId other = AttemptId.random();
			assertReadOnly(() -> commands.acquire(this.key, other));
			assertThat(connection(pool)).isNotEqualTo(connection);
			assertReadOnly(() -> commands.release(this.key, other));
			assertReadOnly(() -> commands.release(this.key, holder));
			assertThat(commands.renew(this.key, other)).isInstanceOf(RenewReply.Failed.class);
			assertThat(commands.renew(this.key, holder)).isInstanceOf(RenewReply.Failed.class);
			assertReadOnly(() -> commands.acquire(LockKey.of("new", this.key.parts().get(0)), other));
			assertReadOnly(commands.store::check);
			readOnly(false);
			assertThat(commands.renew(this.key, other)).isEqualTo(RenewReply.NOT_OWNER);
			assertThat(commands.release(this.key, holder)).isEqualTo(new ReleaseReply.Released(false));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void saysNothingAboutGrantsAlsoIfItLocksRows(String driver) {
		try (HikariDataSource pool = server.poolWithoutRights(driver);
				Commands commands = new Commands(
						JdbcLockStore.builder(withoutRowLocks(pool)).commandTimeout(TIMEOUT).build(), TIMEOUT)) {
			AttemptId holder = AttemptId.random();
			commands.acquire(this.key, holder);
			readOnly(true);
			AttemptId other = AttemptId.random();
			assertReadOnly(() -> commands.acquire(this.key, other));
			assertReadOnly(() -> commands.release(this.key, other));
			assertThat(commands.renew(this.key, other)).isInstanceOf(RenewReply.Failed.class);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void givesNoLockToUsersWhoMayWriteToItAllTheSame(String driver) throws SQLException {
		try (HikariDataSource pool = server.pool(driver);
				Commands commands = new Commands(JdbcLockStore.builder(pool).commandTimeout(TIMEOUT).build(),
						TIMEOUT)) {
			AttemptId holder = AttemptId.random();
			assertThat(commands.acquire(this.key, holder)).isInstanceOf(Granted.class);
			readOnly(true);
			LockKey free = LockKey.of("new", this.key.parts().get(0));
			assertReadOnly(() -> commands.acquire(free, AttemptId.random()));
			assertReadOnly(() -> commands.acquire(this.key, holder));
			assertReadOnly(() -> commands.release(this.key, holder));
			assertThat(commands.renew(this.key, holder)).isInstanceOf(RenewReply.Failed.class);
			assertThat(commands.renew(this.key, AttemptId.random())).isInstanceOf(RenewReply.Failed.class);
			assertReadOnly(commands.store::check);
			assertThat(MariaDbServer.lockedKeys(pool)).containsExactly(this.key.id());
			readOnly(false);
			assertThat(commands.acquire(free, AttemptId.random())).isInstanceOf(Granted.class);
			assertThat(commands.release(this.key, holder)).isEqualTo(new ReleaseReply.Released(false));
		}
	}

	@Test
	void isNamedWithWhatToDo() {
		try (HikariDataSource pool = server.pool("mariadb");
				Commands commands = new Commands(JdbcLockStore.builder(pool).commandTimeout(TIMEOUT).build(),
						TIMEOUT)) {
			readOnly(true);
			assertThatExceptionOfType(StoreException.class)
				.isThrownBy(() -> commands.acquire(this.key, AttemptId.random()))
				.withMessageContaining(":" + server.port() + " reports that it is read-only")
				.withMessageContaining("SET GLOBAL read_only = 0");
		}
	}

	private static void assertReadOnly(Runnable command) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(command::run)
			.withMessageContaining("The database is read-only")
			.matches((ex) -> ex.isRetryable() && !ex.mayHaveExecuted());
	}

	private static void readOnly(boolean readOnly) {
		server.execute("SET GLOBAL read_only = " + (readOnly ? 1 : 0));
	}

	/** The only idle connection of a pool. */
	private static long connection(HikariDataSource pool) throws SQLException {
		try (Connection connection = pool.getConnection();
				Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery("SELECT CONNECTION_ID()")) {
			result.next();
			return result.getLong(1);
		}
	}

	/** MariaDB refuses to lock rows too; here that seems to go well. */
	private static DataSource withoutRowLocks(DataSource source) {
		return Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement")) {
				arguments[0] = ((String) arguments[0]).replaceAll("FOR UPDATE( SKIP LOCKED|$)", "");
			}
			return method.invoke(connection, arguments);
		});
	}

}
