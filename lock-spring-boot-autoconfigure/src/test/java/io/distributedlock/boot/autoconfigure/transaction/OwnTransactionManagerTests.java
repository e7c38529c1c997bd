package io.distributedlock.boot.autoconfigure.transaction;

import java.util.UUID;

import javax.sql.DataSource;

import io.distributedlock.LockLostException;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.FakeLocks;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.CallbackPreferringPlatformTransactionManager;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Transaction managers that an application has written itself, around one that is no
 * bean, commit nothing either when the lock is lost (rule E15).
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("E15")
@Tag("gate")
class OwnTransactionManagerTests {

	private static final String WARNING = "does not support the lock check before a commit";

	private final ApplicationContextRunner database = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class, JdbcTemplateAutoConfiguration.class,
				TransactionAutoConfiguration.class, AopAutoConfiguration.class))
		.withPropertyValues("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID());

	private final ApplicationContextRunner runner = locks(this.database);

	private static ApplicationContextRunner locks(ApplicationContextRunner runner) {
		return runner
			.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class, AopAutoConfiguration.class,
					DistributedLockAspectAutoConfiguration.class, DistributedLockTransactionAutoConfiguration.class))
			.withBean(FakeLocks.class)
			.withBean(Shop.class);
	}

	@Test
	void managerAroundAnotherOneIsGuarded(CapturedOutput output) {
		this.runner.withUserConfiguration(Delegating.class).run((context) -> {
			assertThat(context.getBean(DelegatingManager.class)).isNotNull();
			assertOnlyWorkUnderTheLockIsCommitted(context);
		});
		assertThat(output).doesNotContain(WARNING);
	}

	@Test
	void managerOfAFinalClassIsGuardedIfItIsKnownByItsInterface(CapturedOutput output) {
		this.runner.withUserConfiguration(FinalByInterface.class)
			.run(OwnTransactionManagerTests::assertOnlyWorkUnderTheLockIsCommitted);
		assertThat(output).doesNotContain(WARNING);
	}

	@Test
	void managerThatCannotBeGuardedIsToldAtTheStart(CapturedOutput output) {
		this.runner.withUserConfiguration(FinalByClass.class)
			.run((context) -> assertThat(context).hasSingleBean(FinalManager.class));
		assertThat(output).containsOnlyOnce(WARNING)
			.contains("Transaction manager 'mine'")
			.contains("Declare its delegate");
	}

	@Test
	void managerThatPrefersCallbacksIsGuarded() {
		this.runner.withUserConfiguration(Callbacks.class)
			.run(OwnTransactionManagerTests::assertOnlyWorkUnderTheLockIsCommitted);
	}

	@Test
	void managerThatIsHiddenInATemplateIsGuarded() {
		this.runner.withUserConfiguration(Template.class).run((context) -> {
			FakeLocks locks = context.getBean(FakeLocks.class);
			JdbcTemplate jdbc = table(context);
			for (String template : new String[] { "plain", "wrapped" }) {
				context.getBean(Shop.class)
					.work(() -> context.getBean(template, TransactionTemplate.class).executeWithoutResult((status) -> {
						jdbc.update("insert into sale values ('42')");
						locks.lease().lose();
					}));
				assertThatExceptionOfType(LockLostException.class)
					.isThrownBy(() -> context.getBean(Shop.class).withoutTransaction());
				assertThat(sales(jdbc)).isZero();
			}
		});
	}

	@Test
	void managerOfAParentContextIsGuardedWhileTheContextWithLocksLives() {
		this.database.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class))
			.run((parent) -> {
				JdbcTransactionManager manager = parent.getBean(JdbcTransactionManager.class);
				int before = manager.getTransactionExecutionListeners().size();
				locks(new ApplicationContextRunner()).withUserConfiguration(TransactionsOfTheParent.class)
					.withParent(parent)
					.run(OwnTransactionManagerTests::assertOnlyWorkUnderTheLockIsCommitted);
				assertThat(manager.getTransactionExecutionListeners()).hasSize(before);
			});
	}

	@Test
	void lockWithinAfterCommitDoesNotWaitForTheTransactionThatIsOver() {
		this.runner.withUserConfiguration(Delegating.class).run((context) -> {
			FakeLocks locks = context.getBean(FakeLocks.class);
			new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
				.executeWithoutResult((status) -> TransactionSynchronizationManager
					.registerSynchronization(new TransactionSynchronization() {
						@Override
						public void afterCommit() {
							context.getBean(Shop.class).withoutTransaction();
							assertThat(locks.journal).containsExactly("acquired plain", "released plain");
						}
					}));
			assertThat(locks.journal).hasSize(2);
		});
	}

	private static void assertOnlyWorkUnderTheLockIsCommitted(ApplicationContext context) {
		Shop shop = context.getBean(Shop.class);
		JdbcTemplate jdbc = table(context);
		shop.buy();
		assertThat(sales(jdbc)).isOne();
		shop.work(() -> context.getBean(FakeLocks.class).lease().lose());
		assertThatExceptionOfType(LockLostException.class).isThrownBy(shop::buy);
		assertThat(sales(jdbc)).isOne();
	}

	private static JdbcTemplate table(ApplicationContext context) {
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		jdbc.execute("drop table if exists sale");
		jdbc.execute("create table sale (id varchar(20))");
		return jdbc;
	}

	private static int sales(JdbcTemplate jdbc) {
		Integer count = jdbc.queryForObject("select count(*) from sale", Integer.class);
		return (count != null) ? count : 0;
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement
	static class TransactionsOfTheParent {

	}

	@Configuration(proxyBeanMethods = false)
	static class Delegating {

		@Bean
		DelegatingManager mine(DataSource dataSource) {
			return new DelegatingManager(dataSource);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class FinalByInterface {

		@Bean
		PlatformTransactionManager mine(DataSource dataSource) {
			return new FinalManager(dataSource);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class FinalByClass {

		@Bean
		FinalManager mine(DataSource dataSource) {
			return new FinalManager(dataSource);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Callbacks {

		@Bean
		PlatformTransactionManager mine(DataSource dataSource) {
			return new CallbackManager(dataSource);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Template {

		@Bean
		TransactionTemplate plain(DataSource dataSource) {
			return new TransactionTemplate(new JdbcTransactionManager(dataSource));
		}

		@Bean
		TransactionTemplate wrapped(DataSource dataSource) {
			return new TransactionTemplate(new FinalManager(dataSource));
		}

	}

	static class DelegatingManager implements PlatformTransactionManager {

		private final PlatformTransactionManager delegate;

		DelegatingManager(DataSource dataSource) {
			this.delegate = new JdbcTransactionManager(dataSource);
		}

		@Override
		public TransactionStatus getTransaction(@Nullable TransactionDefinition definition) {
			return this.delegate.getTransaction(definition);
		}

		@Override
		public void commit(TransactionStatus status) {
			this.delegate.commit(status);
		}

		@Override
		public void rollback(TransactionStatus status) {
			this.delegate.rollback(status);
		}

	}

	static final class FinalManager extends DelegatingManager {

		FinalManager(DataSource dataSource) {
			super(dataSource);
		}

	}

	static class CallbackManager extends DelegatingManager implements CallbackPreferringPlatformTransactionManager {

		private final TransactionTemplate template;

		CallbackManager(DataSource dataSource) {
			super(dataSource);
			this.template = new TransactionTemplate(new JdbcTransactionManager(dataSource));
		}

		@Override
		public <T extends @Nullable Object> T execute(@Nullable TransactionDefinition definition,
				TransactionCallback<T> callback) {
			return this.template.execute(callback);
		}

	}

	static class Shop {

		@Autowired
		JdbcTemplate jdbc;

		private Runnable work = () -> {
		};

		// A method, since the fields of a proxy are not those of its target.
		void work(Runnable work) {
			this.work = work;
		}

		@DistributedLock(name = "stock")
		@Transactional
		public void buy() {
			this.jdbc.update("insert into sale values ('42')");
			this.work.run();
		}

		@DistributedLock(name = "plain")
		public void withoutTransaction() {
			this.work.run();
		}

	}

}
