package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.JdbcLockStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Failures that the store survives, and the warnings that report them.
 */
@Tag("all")
class FailedQueryTests {

	private static final LockKey KEY = LockKey.of("stock");

	private final HikariDataSource pool = MariaDbServer.shared().pool("mariadb");

	private final Logger logger = (Logger) LoggerFactory.getLogger("io.distributedlock.store.jdbc");

	private final ListAppender<ILoggingEvent> log = new ListAppender<>();

	private final AtomicInteger failures = new AtomicInteger();

	@BeforeEach
	void captureLog() {
		this.log.start();
		this.logger.addAppender(this.log);
	}

	@AfterEach
	void close() {
		this.logger.detachAppender(this.log);
		this.pool.close();
	}

	@Test
	void pollThatKeepsFailingCausesOneWarning() {
		try (Commands holder = commands(this.pool);
				Commands waiter = commands(
						failing("lock_state = 'C') UNION", 50, new SQLException("Rejected", "42000")))) {
			holder.acquire(KEY, AttemptId.random());
			AttemptId attempt = AttemptId.random();
			await().atMost(Commands.TTL).until(() -> {
				waiter.enqueue(KEY, attempt);
				return this.failures.get() >= 50;
			});
		}
		assertThat(warnings("The poll of")).singleElement().asString().contains("distributed_lock", "Rejected");
	}

	@Test
	void singleFailedPollCausesNoWarning() {
		try (Commands holder = commands(this.pool);
				Commands waiter = commands(failing("lock_state = 'C') UNION", 1, new SQLException("Lost", "08S01")))) {
			holder.acquire(KEY, AttemptId.random());
			waiter.enqueue(KEY, AttemptId.random());
			await().until(() -> this.failures.get() > 1);
		}
		assertThat(warnings("The poll of")).isEmpty();
	}

	@Test
	void rejectedUnionCausesOneWarningWhoseRemedyWorks() throws SQLException {
		convert("distributed_lock", "utf8mb4_unicode_ci");
		convert("distributed_lock_claim", "utf8mb4_general_ci");
		acquireInBatches("before");
		assertThat(warnings("A UNION query")).singleElement().asString().contains("the same collation");
		convert("distributed_lock_claim", "utf8mb4_unicode_ci");
		convert("distributed_lock_waiter", "utf8mb4_unicode_ci");
		acquireInBatches("after");
		assertThat(warnings("A UNION query")).hasSize(1);
	}

	@Test
	void deadlockOnAGeneratedIdIsRetried() {
		SQLException deadlock = new SQLException("Failed to read auto-increment value", "HY000", 1467);
		try (Commands commands = commands(failing("INSERT INTO", 4, deadlock))) {
			assertThat(commands.acquire(KEY, AttemptId.random())).isInstanceOf(Granted.class);
		}
		assertThat(this.failures).hasValueGreaterThan(4);
		assertThat(warnings("auto-increment")).isEmpty();
	}

	/** Several new keys in one transaction make the union read all three tables. */
	private void acquireInBatches(String name) {
		try (Commands commands = commands(this.pool)) {
			for (int round = 0; round < 3; round++) {
				commands.store
					.acquireEach(List.of(Commands.command(LockKey.of(name, 1), AttemptId.random(), Commands.TIMEOUT),
							Commands.command(LockKey.of(name, round, 2), AttemptId.random(), Commands.TIMEOUT)))
					.forEach(Commands::get);
			}
		}
	}

	private void convert(String table, String collation) throws SQLException {
		try (Connection connection = this.pool.getConnection()) {
			Pool.run(connection, "ALTER TABLE " + table + " CONVERT TO CHARACTER SET utf8mb4 COLLATE " + collation);
		}
	}

	/** The first statements that contain the text fail. */
	private DataSource failing(String text, int times, SQLException failure) {
		return Proxies.connections(this.pool, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement") && ((String) arguments[0]).contains(text)
					&& this.failures.incrementAndGet() <= times) {
				throw failure;
			}
			return method.invoke(connection, arguments);
		});
	}

	private List<String> warnings(String text) {
		synchronized (this.log) {
			return this.log.list.stream()
				.filter((event) -> event.getLevel() == Level.WARN)
				.map(ILoggingEvent::getFormattedMessage)
				.filter((message) -> message.contains(text))
				.toList();
		}
	}

	private static Commands commands(DataSource source) {
		return new Commands(JdbcLockStore.builder(source).build());
	}

}
