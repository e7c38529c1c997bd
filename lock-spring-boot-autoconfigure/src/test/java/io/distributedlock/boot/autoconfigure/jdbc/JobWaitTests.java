package io.distributedlock.boot.autoconfigure.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Tests when a job does not wait for a connection of the pool. */
@Tag("all")
class JobWaitTests {

	private final AtomicBoolean databaseIsDown = new AtomicBoolean();

	private final AtomicInteger failures = new AtomicInteger();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(JdbcLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
						DistributedLockAspectAutoConfiguration.class, ShedLockAutoConfiguration.class))
		.withBean(HikariDataSource.class, this::createPool)
		.withBean(Reports.class)
		.withBean(LockListener.class, () -> new LockListener() {

			@Override
			public void onFailed(LockKey key, String store, LockStoreException exception, Duration waited) {
				JobWaitTests.this.failures.incrementAndGet();
			}

		});

	@ParameterizedTest
	@EnumSource
	void poolThatCannotConnectIsAnOutage(Job job) {
		this.runner.run((context) -> {
			this.databaseIsDown.set(true);
			HikariDataSource pool = context.getBean(HikariDataSource.class);
			pool.getHikariPoolMXBean().softEvictConnections();
			await().until(() -> pool.getHikariPoolMXBean().getTotalConnections() == 0);
			assertFailsAtFirstAttempt(job, context);
		});
	}

	@ParameterizedTest
	@EnumSource
	void stoppingContextDoesNotWaitForABusyPool(Job job) {
		this.runner.run((context) -> {
			context.pause();
			Connection only = context.getBean(DataSource.class).getConnection();
			try (only) {
				assertFailsAtFirstAttempt(job, context);
			}
		});
	}

	private void assertFailsAtFirstAttempt(Job job, ApplicationContext context) {
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> job.run.accept(context))
			.withMessageContaining("waiting for a connection");
		assertThat(this.failures).hasValue(1);
	}

	private HikariDataSource createPool() {
		HikariDataSource pool = new HikariDataSource();
		pool.setMaximumPoolSize(1);
		pool.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:job-wait") {

			@Override
			public Connection getConnection() throws SQLException {
				if (JobWaitTests.this.databaseIsDown.get()) {
					throw new SQLException("Connection refused", "08001");
				}
				return super.getConnection();
			}

		});
		return pool;
	}

	enum Job {

		ANNOTATED((context) -> context.getBean(Reports.class).nightly()),

		SHEDLOCK((context) -> context.getBean(LockProvider.class)
			.lock(new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO)));

		private final Consumer<ApplicationContext> run;

		Job(Consumer<ApplicationContext> run) {
			this.run = run;
		}

	}

	static class Reports {

		@Scheduled(cron = "0 0 2 * * *")
		@DistributedLock(waitTime = "0s")
		public void nightly() {
		}

	}

}
