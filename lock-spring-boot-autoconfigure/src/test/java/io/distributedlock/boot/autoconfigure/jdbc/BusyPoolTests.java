package io.distributedlock.boot.autoconfigure.jdbc;

import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import javax.sql.DataSource;

import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.support.JdbcUtils;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests that a job runs although the connection pool is busy when it is due. */
@Tag("all")
class BusyPoolTests {

	@Test
	void shedLockWaitsForAConnection() {
		withBusyPool(
				new ApplicationContextRunner()
					.withConfiguration(AutoConfigurations.of(ShedLockAutoConfiguration.class)),
				(context) -> context.getBean(LockProvider.class)
					.lock(new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO))
					.orElseThrow()
					.unlock());
	}

	/** Occupies the only connection until an acquisition has failed. */
	static void withBusyPool(ApplicationContextRunner runner, Consumer<ApplicationContext> job) {
		AtomicReference<Connection> connection = new AtomicReference<>();
		runner
			.withConfiguration(
					AutoConfigurations.of(DataSourceAutoConfiguration.class, JdbcLockStoreAutoConfiguration.class,
							DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withPropertyValues("spring.datasource.hikari.maximum-pool-size=1")
			.withBean(LockListener.class, () -> new LockListener() {

				@Override
				public void onFailed(LockKey key, String store, LockStoreException exception, Duration waited) {
					JdbcUtils.closeConnection(connection.get());
				}

			})
			.run((context) -> {
				connection.set(context.getBean(DataSource.class).getConnection());
				job.accept(context);
				assertThat(connection.get().isClosed()).isTrue();
			});
	}

}
