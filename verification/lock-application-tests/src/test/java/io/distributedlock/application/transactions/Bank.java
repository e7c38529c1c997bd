package io.distributedlock.application.transactions;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import jakarta.persistence.EntityManagerFactory;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application with two transaction managers. The accounts belong to the manager
 * {@code main}. The manager {@code audit} has its own connection pool.
 */
final class Bank implements AutoCloseable {

	final ConfigurableApplicationContext context;

	final LockTemplate locks;

	final Teller teller;

	/** Takes part in the transactions of the manager {@code main}. */
	final JdbcTemplate sql;

	/** Takes part in no transaction, and so sees what another instance sees. */
	final JdbcTemplate outside;

	private final SingleConnectionDataSource outsideConnection;

	Bank(Manager manager, String... properties) {
		this.outsideConnection = new SingleConnectionDataSource(connect(), true);
		this.outside = new JdbcTemplate(this.outsideConnection);
		createTable(this.outside);
		List<String> arguments = new ArrayList<>(List.of("--bank.manager=" + manager, "--bank.pool=4",
				"--bank.isolation=TRANSACTION_READ_COMMITTED", "--spring.main.web-application-type=none",
				"--distributed-lock.store=memory", "--spring.main.banner-mode=off", "--logging.level.root=warn",
				"--spring.data.jpa.repositories.enabled=false"));
		for (String property : properties) {
			arguments.removeIf((earlier) -> earlier.startsWith("--" + property.split("=")[0] + "="));
			arguments.add("--" + property);
		}
		this.context = new SpringApplicationBuilder(Application.class).run(arguments.toArray(String[]::new));
		this.locks = this.context.getBean(LockTemplate.class);
		this.teller = this.context.getBean(Teller.class);
		this.sql = new JdbcTemplate(this.context.getBean(DataSource.class));
	}

	/** Test classes start concurrently, and PostgreSQL rejects a concurrent creation. */
	private static synchronized void createTable(JdbcTemplate sql) {
		sql.execute("CREATE TABLE IF NOT EXISTS rule_account (id VARCHAR(36) PRIMARY KEY, balance INT NOT NULL)");
	}

	private static Connection connect() {
		try {
			return new DriverManagerDataSource(TransactionDatabase.url()).getConnection();
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	String openAccount() {
		String id = UUID.randomUUID().toString();
		this.outside.update("INSERT INTO rule_account VALUES (?, 0)", id);
		return id;
	}

	/** Reads and then writes, which is correct only under a lock. */
	int deposit(String id) {
		return this.sql.update("UPDATE rule_account SET balance = ? WHERE id = ?", balance(this.sql, id) + 1, id);
	}

	int committedBalance(String id) {
		return balance(this.outside, id);
	}

	static int balance(JdbcTemplate sql, String id) {
		return sql.queryForObject("SELECT balance FROM rule_account WHERE id = ?", Integer.class, id);
	}

	TransactionTemplate transaction(String manager, Propagation propagation) {
		TransactionTemplate template = new TransactionTemplate(
				this.context.getBean(manager, PlatformTransactionManager.class));
		template.setPropagationBehavior(propagation.value());
		return template;
	}

	TransactionTemplate transaction() {
		return transaction("main", Propagation.REQUIRED);
	}

	void onRelease(Consumer<Lease> action) {
		this.context.getBean(Releases.class).action = action;
	}

	@Override
	public void close() {
		this.context.close();
		this.outsideConnection.destroy();
	}

	enum Manager {

		JDBC, LAZY_JDBC, JPA

	}

	static class Releases implements LockListener {

		volatile Consumer<Lease> action = (lease) -> {
		};

		@Override
		public void onReleased(Lease lease, Duration held) {
			this.action.accept(lease);
		}

	}

	/**
	 * The same lock with each transaction attribute. Tests configure the lock by its
	 * name.
	 */
	static class Teller {

		@DistributedLock(name = "account", key = "#id")
		public Object plain(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional
		@DistributedLock(name = "account", key = "#id")
		public Object required(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional(readOnly = true)
		@DistributedLock(name = "account", key = "#id")
		public Object readOnly(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional("main")
		@DistributedLock(name = "account", key = "#id")
		public Object named(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional("audit")
		@DistributedLock(name = "account", key = "#id")
		public Object audited(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(name = "account", key = "#id")
		public Object requiresNew(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional(propagation = Propagation.NESTED)
		@DistributedLock(name = "account", key = "#id")
		public Object nested(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional(propagation = Propagation.SUPPORTS)
		@DistributedLock(name = "account", key = "#id")
		public Object supports(String id, Callable<?> work) throws Exception {
			return work.call();
		}

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		@DistributedLock(name = "account", key = "#id")
		public Object notSupported(String id, Callable<?> work) throws Exception {
			return work.call();
		}

	}

	@EnableAutoConfiguration
	@Import({ Teller.class, Releases.class })
	static class Application {

		@Bean
		HikariDataSource mainPool(@Value("${bank.pool}") int size, @Value("${bank.isolation}") String isolation) {
			return pool(size, isolation);
		}

		@Bean
		HikariDataSource auditPool(@Value("${bank.pool}") int size, @Value("${bank.isolation}") String isolation) {
			return pool(size, isolation);
		}

		@Bean(destroyMethod = "")
		@Primary
		DataSource dataSource(@Qualifier("mainPool") DataSource pool, @Value("${bank.manager}") Manager manager) {
			return (manager == Manager.LAZY_JDBC) ? new LazyConnectionDataSourceProxy(pool) : pool;
		}

		@Bean
		@Primary
		PlatformTransactionManager main(DataSource dataSource, EntityManagerFactory entities,
				@Value("${bank.manager}") Manager manager) {
			return (manager == Manager.JPA) ? new JpaTransactionManager(entities)
					: new JdbcTransactionManager(dataSource);
		}

		@Bean
		PlatformTransactionManager audit(@Qualifier("auditPool") DataSource pool) {
			return new JdbcTransactionManager(pool);
		}

		private static HikariDataSource pool(int size, String isolation) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(TransactionDatabase.url());
			pool.setMaximumPoolSize(size);
			pool.setTransactionIsolation(isolation.isEmpty() ? null : isolation);
			pool.setConnectionTimeout(10_000);
			return pool;
		}

	}

}
