package io.distributedlock.boot.autoconfigure.audit;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import org.aopalliance.intercept.MethodInterceptor;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

/**
 * Tests the rejection of listeners that need a second connection, and its remedies.
 */
class ListenerConnectionsTests {

	private static final int EVENTS = 40;

	@AutoClose
	private final HikariDataSource pool = new HikariDataSource();

	@AutoClose("shutdownNow")
	private final ExecutorService callers = Executors.newFixedThreadPool(16);

	@BeforeEach
	void createTable() {
		this.pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
		this.pool.setMaximumPoolSize(4);
		new JdbcTemplate(this.pool).execute("CREATE TABLE product AS SELECT 0 AS reviews;"
				+ "CREATE SCHEMA tenant; CREATE TABLE tenant.product AS SELECT 0 AS reviews;"
				+ "CREATE SCHEMA caller; CREATE TABLE caller.product AS SELECT 0 AS reviews");
	}

	@Test
	void routerFailsStartup() {
		runner(new Router(this.pool)).withBean(NewTransaction.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("NewTransaction.on(",
					"the lock 'reviews'", Router.class.getName(), "@Async"));
	}

	@ParameterizedTest
	@ValueSource(classes = { LockedCaller.class, UnlockedCaller.class })
	void newTransactionInAnotherBeanIsAccepted(Class<?> listener) {
		runner(new Router(this.pool)).withBean(SeparateReviews.class).withBean(listener).run((context) -> {
			context.getBean(TransactionTemplate.class)
				.executeWithoutResult((status) -> context.publishEvent(new Reviewed()));
			assertThat(context.getBean(Reviews.class).count()).isOne();
		});
	}

	@Test
	void listenerThatCallsALockedMethodOnAKnownPoolCountsEveryEvent() {
		runner(this.pool).withBean(SeparateReviews.class)
			.withBean(UnlockedCaller.class)
			.run(this::assertCountsEveryEvent);
	}

	@Test
	void lazyListenerBehindAWrapperFailsStartup() {
		runner(new DelegatingDataSource(this.pool)).withBean(NewTransaction.class)
			.withInitializer(ListenerConnectionsTests::initializeLazily)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("DelegatingDataSource"));
	}

	@Test
	void listenerOnAnInterceptedPoolUsesTheSchemaOfANewConnection() {
		ProxyFactory intercepted = new ProxyFactory(this.pool);
		intercepted.setProxyTargetClass(true);
		intercepted.addAdvice((MethodInterceptor) (call) -> {
			Object result = call.proceed();
			return (result instanceof Connection connection) ? ofTenant(connection) : result;
		});
		runner((DataSource) intercepted.getProxy()).withBean(NewTransaction.class).run(this::assertCountsForTheTenant);
	}

	@ParameterizedTest
	@ValueSource(classes = { LockedCaller.class, UnlockedCaller.class })
	void transactionBehindAWrapperUsesTheSchemaOfANewConnection(Class<?> listener) {
		runner(new DelegatingDataSource(this.pool) {
			@Override
			public Connection getConnection() throws SQLException {
				return ofTenant(super.getConnection());
			}
		}).withBean(SeparateReviews.class).withBean(listener).run(this::assertCountsForTheTenant);
	}

	@Test
	void listenerOnAKnownPoolCountsEveryEvent() {
		runner(new LazyConnectionDataSourceProxy(this.pool)).withBean(NewTransaction.class)
			.run(this::assertCountsEveryEvent);
	}

	@Test
	void routerWithoutAPoolIsAccepted() {
		runner(new Router(new DriverManagerDataSource(this.pool.getJdbcUrl()))).withBean(NewTransaction.class)
			.run(this::assertCountsEveryEvent);
	}

	@Test
	void dataSourceWithoutAPoolIsAccepted() {
		for (DataSource unpooled : List.of(new JdbcDataSource(), new SimpleDriverDataSource(),
				mock(DataSource.class))) {
			runner(unpooled).withBean(NewTransaction.class).run((context) -> assertThat(context).hasNotFailed());
		}
	}

	@Test
	void asyncWithoutEnableAsyncFailsStartup() {
		runner(new Router(this.pool)).withBean(Asynchronous.class)
			.run((context) -> assertThat(AuditedApplications.errors(context)).contains("@EnableAsync"));
	}

	@ParameterizedTest
	@ValueSource(classes = { Delegating.class, Asynchronous.class })
	void remedyCountsEveryEvent(Class<?> listener) {
		runner(new Router(this.pool)).withUserConfiguration(Application.class)
			.withBean(listener)
			.run(this::assertCountsEveryEvent);
	}

	@Test
	void otherMethodsWithANewTransactionAreAccepted() {
		runner(new Router(this.pool)).withBean(OtherMethods.class).run((context) -> assertThat(context).hasNotFailed());
	}

	private static ApplicationContextRunner runner(DataSource dataSource) {
		return AuditedApplications.runner()
			.withConfiguration(AutoConfigurations.of(DataSourceTransactionManagerAutoConfiguration.class,
					JdbcTemplateAutoConfiguration.class, TransactionAutoConfiguration.class,
					DistributedLockTransactionAutoConfiguration.class))
			.withPropertyValues("distributed-lock.locks.reviews.wait-time=30s")
			.withBean(DataSource.class, () -> dataSource)
			.withBean(Reviews.class);
	}

	private static void initializeLazily(ConfigurableApplicationContext context) {
		context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
	}

	private static Connection ofTenant(Connection connection) throws SQLException {
		connection.setSchema("TENANT");
		return connection;
	}

	private void assertCountsForTheTenant(ApplicationContext context) {
		JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
		context.getBean(TransactionTemplate.class).executeWithoutResult((_) -> {
			jdbc.execute("SET SCHEMA caller");
			context.publishEvent(new Reviewed());
		});
		assertThat(Stream.of("tenant", "caller", "public")
			.map((schema) -> jdbc.queryForObject("SELECT reviews FROM " + schema + ".product", Integer.class)))
			.containsExactly(1, 0, 0);
	}

	private void assertCountsEveryEvent(ApplicationContext context) throws Exception {
		Callable<Boolean> review = () -> context.getBean(TransactionTemplate.class).execute((status) -> {
			context.getBean(JdbcTemplate.class).execute("SELECT 1");
			context.publishEvent(new Reviewed());
			return true;
		});
		List<Callable<Boolean>> reviews = Stream.generate(() -> review).limit(EVENTS).toList();
		for (Future<Boolean> result : this.callers.invokeAll(reviews)) {
			assertThat(result.get()).isTrue();
		}
		await().untilAsserted(() -> assertThat(context.getBean(Reviews.class).count()).isEqualTo(EVENTS));
	}

	record Reviewed() {
	}

	@EnableAsync
	static class Application {

	}

	static class Router extends AbstractRoutingDataSource {

		Router(DataSource target) {
			setTargetDataSources(Map.of("main", target));
		}

		@Override
		protected Object determineCurrentLookupKey() {
			return "main";
		}

	}

	static class Reviews {

		private final JdbcTemplate jdbc;

		Reviews(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Transactional
		public void add() {
			this.jdbc.update("UPDATE product SET reviews = ?", count() + 1);
		}

		public int count() {
			return this.jdbc.queryForObject("SELECT reviews FROM product", Integer.class);
		}

	}

	static class NewTransaction {

		private final Reviews reviews;

		NewTransaction(Reviews reviews) {
			this.reviews = reviews;
		}

		@TransactionalEventListener
		@DistributedLock(name = "reviews")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void on(Reviewed event) {
			this.reviews.add();
		}

	}

	@Async
	static class Asynchronous extends NewTransaction {

		Asynchronous(Reviews reviews) {
			super(reviews);
		}

	}

	static class Delegating {

		private final Reviews reviews;

		Delegating(Reviews reviews) {
			this.reviews = reviews;
		}

		@TransactionalEventListener
		@DistributedLock(name = "reviews")
		public void on(Reviewed event) {
			this.reviews.add();
		}

	}

	static class SeparateReviews {

		private final Reviews reviews;

		SeparateReviews(Reviews reviews) {
			this.reviews = reviews;
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void add() {
			this.reviews.add();
		}

		@DistributedLock(name = "reviews")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		public void addLocked() {
			this.reviews.add();
		}

	}

	static class LockedCaller {

		private final SeparateReviews reviews;

		LockedCaller(SeparateReviews reviews) {
			this.reviews = reviews;
		}

		@TransactionalEventListener
		@DistributedLock(name = "reviews")
		public void on(Reviewed event) {
			this.reviews.add();
		}

	}

	record UnlockedCaller(SeparateReviews reviews) {

		@TransactionalEventListener
		public void on(Reviewed event) {
			count();
		}

		private void count() {
			this.reviews.addLocked();
		}

	}

	@DistributedLock(name = "reviews")
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	static class OtherMethods {

		@TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
		public void beforeCommit(Reviewed event) {
		}

		public void recount() {
		}

	}

}
