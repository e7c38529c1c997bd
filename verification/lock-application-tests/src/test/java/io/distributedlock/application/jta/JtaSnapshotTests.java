package io.distributedlock.application.jta;

import java.nio.file.Path;
import java.util.Properties;

import com.atomikos.icatch.config.UserTransactionServiceImp;
import com.atomikos.icatch.jta.UserTransactionManager;
import com.atomikos.jdbc.AtomikosDataSourceBean;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.xa.PGXADataSource;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.jta.JtaTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The snapshot check with JTA, where Hibernate returns its connection after each
 * statement.
 */
class JtaSnapshotTests {

	@TempDir
	Path transactionLog;

	private ConfigurableApplicationContext context;

	private Service service;

	@AfterEach
	void stop() {
		this.context.close();
	}

	@Test
	@Tag("gate")
	void callIsRejectedAfterAReadAtRepeatableRead() {
		start("repeatable read");
		assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(this::readAndIncrement)
			.withMessageContaining("with JTA, make it the default level of the connections");
		assertThat(stored()).isEqualTo("10");
	}

	@Test
	@Tag("all")
	void callRunsIfTheTransactionHasNotUsedTheEntityManager() {
		start("repeatable read");
		this.service.inTransaction(this.service::increment);
		assertThat(stored()).isEqualTo("1");
	}

	@Test
	@Tag("all")
	void callReadsFreshEntitiesAtReadCommitted() {
		start("read committed");
		readAndIncrement();
		assertThat(stored()).isEqualTo("11");
	}

	private void readAndIncrement() {
		this.service.inTransaction(() -> {
			this.service.counter();
			Servers.POSTGRES.query("UPDATE jta_counter SET total = 10");
			this.service.increment();
		});
	}

	private static String stored() {
		return Servers.POSTGRES.query("SELECT total FROM jta_counter").get(0);
	}

	private void start(String isolation) {
		Servers.POSTGRES.query("DROP TABLE IF EXISTS jta_counter");
		Servers.POSTGRES.query("CREATE TABLE jta_counter AS SELECT 1 AS id, 0 AS total");
		this.context = new SpringApplicationBuilder(JtaApplication.class)
			.run(Servers.arguments("--spring.main.web-application-type=none", "--distributed-lock.jdbc.enabled=false",
					"--isolation=" + isolation, "--transaction-log=" + this.transactionLog));
		this.service = this.context.getBean(Service.class);
	}

	@Entity(name = "jta_counter")
	static class Counter {

		@Id
		int id;

		int total;

	}

	static class Service {

		@PersistenceContext
		EntityManager entities;

		@Transactional
		public void inTransaction(Runnable body) {
			body.run();
		}

		public Counter counter() {
			return this.entities.find(Counter.class, 1);
		}

		@Transactional
		@DistributedLock(name = "counter")
		public void increment() {
			counter().total++;
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	@Import(Service.class)
	static class JtaApplication {

		@Bean(initMethod = "init", destroyMethod = "shutdownForce")
		UserTransactionServiceImp atomikos(@Value("${transaction-log}") String directory) {
			Properties properties = new Properties();
			properties.setProperty("com.atomikos.icatch.log_base_dir", directory);
			properties.setProperty("com.atomikos.icatch.tm_unique_name", "test");
			properties.setProperty("com.atomikos.icatch.default_jta_timeout", "60000");
			return new UserTransactionServiceImp(properties);
		}

		@Bean
		@DependsOn("atomikos")
		JtaTransactionManager transactionManager() {
			UserTransactionManager manager = new UserTransactionManager();
			manager.setStartupTransactionService(false);
			return new JtaTransactionManager(manager, manager);
		}

		@Bean(destroyMethod = "close")
		@DependsOn("atomikos")
		AtomikosDataSourceBean dataSource(@Value("${isolation}") String isolation) {
			PGXADataSource database = new PGXADataSource();
			database.setUrl(Servers.POSTGRES.url());
			database.setOptions("-c default_transaction_isolation=" + isolation.replace(" ", "\\ "));
			AtomikosDataSourceBean pool = new AtomikosDataSourceBean();
			pool.setUniqueResourceName("counters");
			pool.setXaDataSource(database);
			// The check must not need a second connection.
			pool.setMaxPoolSize(1);
			return pool;
		}

	}

}
