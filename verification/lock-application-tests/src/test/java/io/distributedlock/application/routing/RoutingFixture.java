package io.distributedlock.application.routing;

import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.application.Servers;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each test is a request with open-in-view that has read a balance of 0 from the default
 * database. The other database has 100.
 */
@TestInstance(Lifecycle.PER_CLASS)
abstract class RoutingFixture {

	ConfigurableApplicationContext context;

	RoutedApplication application;

	RoutedApplication.Service service;

	Wallets wallets;

	EntityManager entities;

	Wallet earlier;

	private EntityManagerFactory factory;

	/** Starts an application that releases its connection after each transaction. */
	void start(boolean lazy) {
		start(lazy, "--spring.jpa.properties.hibernate.connection.handling_mode="
				+ "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
	}

	void start(boolean lazy, String argument) {
		this.context = new SpringApplicationBuilder(RoutedApplication.class)
			.run(Servers.arguments("--spring.main.web-application-type=none", "--distributed-lock.jdbc.enabled=false",
					"--lazy=" + lazy, "--spring.jpa.properties.hibernate.generate_statistics=true", argument));
		this.application = this.context.getBean(RoutedApplication.class);
		this.service = this.context.getBean(RoutedApplication.Service.class);
		this.wallets = this.context.getBean(Wallets.class);
		this.factory = this.context.getBean(EntityManagerFactory.class);
		this.entities = SharedEntityManagerCreator.createSharedEntityManager(this.factory);
	}

	@AfterAll
	void stop() {
		this.context.close();
	}

	@BeforeEach
	void beginRequest() {
		Database.DEFAULT.reset(0);
		Database.SELECTED.reset(100);
		Database.WITHOUT_TABLES.reset(0);
		this.application.fallback = () -> Database.DEFAULT;
		TransactionSynchronizationManager.bindResource(this.factory,
				new EntityManagerHolder(this.factory.createEntityManager()));
		this.earlier = read(1);
	}

	@AfterEach
	void endRequest() {
		Database.current.remove();
		((EntityManagerHolder) TransactionSynchronizationManager.unbindResource(this.factory)).getEntityManager()
			.close();
	}

	Wallet read(long id) {
		return this.wallets.findById(id).orElseThrow();
	}

	int deposit() {
		Wallet wallet = this.entities.find(Wallet.class, 1L);
		wallet.balance += 10;
		return wallet.balance;
	}

	Wallet depositWithRepository() {
		Wallet wallet = read(1);
		wallet.balance += 10;
		return this.wallets.save(wallet);
	}

	<T> T write(Database database, Supplier<T> body) {
		return database.select(() -> transaction(false, body));
	}

	<T> T transaction(boolean readOnly, Supplier<T> body) {
		TransactionTemplate template = new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class));
		template.setReadOnly(readOnly);
		return template.execute((status) -> body.get());
	}

	static void assertBalances(int inDefault, int inSelected) {
		assertThat(List.of(Database.DEFAULT.balance(1), Database.SELECTED.balance(1))).containsExactly(inDefault,
				inSelected);
	}

}
