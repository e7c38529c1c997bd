package io.distributedlock.boot.autoconfigure.jdbc;

import java.lang.reflect.Proxy;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.testsupport.TestTimes;
import net.bytebuddy.ByteBuddy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.support.GenericBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LockDataSource}, on a pool of one's own beside that of Spring Boot.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("all")
class LockDataSourceTests {

	private static final AtomicInteger number = new AtomicInteger();

	private final String shop = "jdbc:h2:mem:shop" + number.incrementAndGet();

	private final ApplicationContextRunner locksOnly = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(JdbcLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class));

	private final ApplicationContextRunner runner = this.locksOnly
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				DataSourceTransactionManagerAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=" + this.shop, TestTimes.TIMEOUT_PROPERTY);

	@Test
	void poolForLocksAloneLeavesTheApplicationItsOwn() {
		this.runner.withUserConfiguration(ForLocksAlone.class).run((context) -> {
			assertThat(context.getBean(DataSource.class)).isInstanceOfSatisfying(HikariDataSource.class,
					(pool) -> assertThat(pool.getJdbcUrl()).isEqualTo(this.shop));
			assertThat(context).hasSingleBean(JdbcTemplate.class).hasSingleBean(PlatformTransactionManager.class);
			try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "1"))) {
				lease.assertHeld();
				assertThat(locks(context)).isOne();
			}
		});
	}

	@Test
	void poolForLocksThatTheApplicationWouldUseAsWellIsRefusedWithTheRightLine() {
		this.runner.withUserConfiguration(ForAnybody.class).run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("DataSource bean 'locks'", "spring.datasource.url is set",
					"JPA");
			assertThat(analysis.getAction()).contains("@Bean(defaultCandidate = false) @LockDataSource", "@Primary");
		});
	}

	@Test
	void theOnlyDataSourceOfAnApplicationMayBeMarked() {
		this.runner.withPropertyValues("spring.datasource.url=")
			.withUserConfiguration(ForAnybody.class)
			.run((context) -> assertThat(context).hasNotFailed().hasSingleBean(DataSource.class));
		this.runner.withUserConfiguration(ForAll.class)
			.run((context) -> assertThat(context).hasNotFailed().hasSingleBean(DataSource.class));
	}

	@Test
	void markedDataSourceThatNobodyGetsIsRefused() {
		this.runner.withUserConfiguration(ForNobody.class)
			.run((context) -> assertThat(FailureAnalyses.of(context.getStartupFailure())).satisfies(
					(analysis) -> assertThat(analysis.getDescription()).contains("'locks'",
							"not an autowire candidate"),
					(analysis) -> assertThat(analysis.getAction()).contains("defaultCandidate = false")));
	}

	@Test
	void poolForLocksThatLeavesSpringBootWithoutAChoiceIsWarnedOf(CapturedOutput output) {
		this.runner.withUserConfiguration(ForAnybody.class, OfTheShop.class)
			.run((context) -> assertThat(context).doesNotHaveBean(JdbcTemplate.class));
		assertThat(output).contains("'locks'", "does not create a TransactionManager",
				"@Bean(defaultCandidate = false) @LockDataSource");
	}

	@Test
	void poolForLocksAloneIsEnoughWhereSpringBootMakesNone() {
		this.locksOnly.withUserConfiguration(ForLocksAlone.class).run((context) -> {
			try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "1"))) {
				assertThat(lease.isHeld()).isTrue();
			}
		});
	}

	/** The types of R2DBC are not here, and Spring Boot knows them by name. */
	@Test
	void besideR2dbcTheAdviceIsToMakeADataSource() {
		Class<?> type = new ByteBuddy().makeInterface()
			.name("io.r2dbc.spi.ConnectionFactory")
			.make()
			.load(getClass().getClassLoader())
			.getLoaded();
		Object factory = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type },
				(proxy, method, arguments) -> switch (method.getName()) {
					case "hashCode" -> 1;
					case "equals" -> proxy == arguments[0];
					default -> "an R2DBC factory";
				});
		ApplicationContextRunner reactive = this.runner.withClassLoader(type.getClassLoader())
			.withInitializer((context) -> {
				GenericBeanDefinition definition = new GenericBeanDefinition();
				definition.setBeanClass(type);
				definition.setInstanceSupplier(() -> factory);
				((GenericApplicationContext) context).registerBeanDefinition("connectionFactory", definition);
			});
		reactive.run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			assertThat(analysis.getDescription()).contains("R2DBC", "even if spring.datasource.url is set");
			assertThat(analysis.getAction()).contains("@Bean(defaultCandidate = false)", "DataSourceBuilder");
		});
		reactive.withUserConfiguration(ForLocksAlone.class)
			.run((context) -> assertThat(context).hasNotFailed().doesNotHaveBean(PlatformTransactionManager.class));
	}

	private static int locks(ApplicationContext context) {
		return new JdbcTemplate(context.getBean("locks", DataSource.class))
			.queryForObject("SELECT count(*) FROM distributed_lock", Integer.class);
	}

	private static DataSource pool() {
		return new DriverManagerDataSource("jdbc:h2:mem:locks" + number.incrementAndGet() + ";DB_CLOSE_DELAY=-1", "sa",
				"");
	}

	@Configuration(proxyBeanMethods = false)
	static class ForLocksAlone {

		@Bean(defaultCandidate = false)
		@LockDataSource
		DataSource locks() {
			return pool();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class ForAnybody {

		@Bean
		@LockDataSource
		DataSource locks() {
			return pool();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class ForAll {

		@Bean
		@Primary
		@LockDataSource
		DataSource locks() {
			return pool();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class ForNobody {

		@Bean(autowireCandidate = false)
		@LockDataSource
		DataSource locks() {
			return pool();
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class OfTheShop {

		@Bean
		DataSource shop() {
			return pool();
		}

	}

}
