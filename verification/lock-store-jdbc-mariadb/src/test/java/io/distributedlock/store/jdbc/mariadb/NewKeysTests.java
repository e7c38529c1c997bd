package io.distributedlock.store.jdbc.mariadb;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mariadb.jdbc.message.server.ErrorPacket;
import org.slf4j.LoggerFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.JdbcLockStore;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Keys that two JVMs lock for the first time in the same moment.
 */
@Tag("gate")
class NewKeysTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final LockKey key = LockKey.of("new", AttemptId.random().toString());

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void goToTheFasterOneAndStayOutOfTheLog(String driver) {
		ListAppender<ILoggingEvent> log = new ListAppender<>();
		try (HikariDataSource pool = MariaDbServer.shared().pool(driver);
				Commands faster = new Commands(JdbcLockStore.builder(pool).build(), TIMEOUT);
				Commands slower = new Commands(
						JdbcLockStore
							.builder(beforeTheFirstInsert(pool,
									() -> assertThat(faster.acquire(this.key, AttemptId.random()))
										.isInstanceOf(Granted.class)))
							.build(),
						TIMEOUT)) {
			// MariaDB's driver logs what the server refuses, some versions as a warning.
			Logger errors = (Logger) LoggerFactory.getLogger(ErrorPacket.class);
			errors.setLevel(Level.DEBUG);
			log.start();
			errors.addAppender(log);
			try {
				assertThat(slower.acquire(this.key, AttemptId.random())).isInstanceOf(Refused.class);
			}
			finally {
				errors.detachAppender(log);
				errors.setLevel(null);
			}
		}
		assertThat(log.list).noneMatch((event) -> event.getFormattedMessage().contains(this.key.id()));
	}

	private static DataSource beforeTheFirstInsert(DataSource source, Runnable action) {
		AtomicBoolean done = new AtomicBoolean();
		return Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement") && ((String) arguments[0]).startsWith("INSERT")
					&& done.compareAndSet(false, true)) {
				action.run();
			}
			return method.invoke(connection, arguments);
		});
	}

}
