package io.distributedlock.boot.autoconfigure.jdbc;

import java.sql.Connection;
import java.util.Map;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isCurrentTransactionReadOnly;

/**
 * Applications with a database for each tenant, which the calling thread chooses.
 */
@ExtendWith(OutputCaptureExtension.class)
class RoutingDataSourcesTests {

	private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(JdbcLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class));

	@ParameterizedTest
	@ValueSource(strings = { "embedded", "never" })
	void withoutADefaultTheErrorSaysWhatLocksNeed(String initializeSchema) {
		this.runner.withPropertyValues("distributed-lock.jdbc.initialize-schema=" + initializeSchema)
			.withBean(DataSource.class, () -> new LazyConnectionDataSourceProxy(routing(null)))
			.run((context) -> assertRefused(FailureAnalyses.of(context.getStartupFailure()), "no default target"));
	}

	@Test
	void aSourceOfOnesOwnThatRefusesOtherThreadsIsAnErrorThatSaysTheSame() {
		this.runner.withBean(DataSource.class, () -> new DelegatingDataSource(database()) {

			@Override
			public Connection getConnection() {
				throw new IllegalStateException("There is no tenant");
			}

		}).run((context) -> assertRefused(FailureAnalyses.of(context.getStartupFailure()), "There is no tenant"));
	}

	@Test
	void withADefaultTheLogSaysThatTenantsShareLocks(CapturedOutput output) {
		this.runner.withBean(DataSource.class, () -> routing(database()))
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).containsOnlyOnce("Tenants that lock the same key wait for each other");
	}

	@Test
	void withADatabaseForReadingAndOneForWritingNoDefaultIsNeeded() {
		this.runner
			.withBean(DataSource.class, () -> routing(null, () -> isCurrentTransactionReadOnly() ? "two" : "one"))
			.run((context) -> {
				try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "1"))) {
					assertThat(lease.isHeld()).isTrue();
				}
			});
	}

	@Test
	void whoHasMarkedTheSourceKnows(CapturedOutput output) {
		this.runner.withUserConfiguration(Marked.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain("Tenants that lock the same key");
	}

	private static void assertRefused(FailureAnalysis analysis, String reason) {
		assertThat(analysis.getDescription()).contains(reason, "based on the calling thread");
		assertThat(analysis.getAction()).contains("@Bean(defaultCandidate = false) @LockDataSource");
	}

	private static DataSource database() {
		return new DriverManagerDataSource("jdbc:h2:mem:tenants;DB_CLOSE_DELAY=-1", "sa", "");
	}

	private static DataSource routing(DataSource byDefault) {
		return routing(byDefault, TENANT::get);
	}

	private static DataSource routing(DataSource byDefault, Supplier<Object> key) {
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return key.get();
			}

		};
		routing.setTargetDataSources(Map.of("one", database()));
		if (byDefault != null) {
			routing.setDefaultTargetDataSource(byDefault);
		}
		routing.afterPropertiesSet();
		return routing;
	}

	@Configuration(proxyBeanMethods = false)
	static class Marked {

		@Bean
		@LockDataSource
		DataSource tenants() {
			return routing(database());
		}

	}

}
