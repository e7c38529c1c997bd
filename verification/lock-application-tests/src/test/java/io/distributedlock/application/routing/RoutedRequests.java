package io.distributedlock.application.routing;

import java.util.function.Supplier;

import io.distributedlock.application.Servers;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs requests with open-in-view in a {@link RoutedApplication}.
 */
abstract class RoutedRequests {

	ConfigurableApplicationContext context;

	RoutedApplication application;

	RoutedApplication.Service service;

	Wallets wallets;

	EntityManager entities;

	private EntityManagerFactory factory;

	void start(Source source, boolean keepsConnection) {
		start(source,
				keepsConnection ? "--distributed-lock.transaction.release-idle-connection=false"
						: "--spring.jpa.properties.hibernate.connection.handling_mode="
								+ "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
	}

	void start(Source source, String argument) {
		this.context = new SpringApplicationBuilder(RoutedApplication.class)
			.properties("distributed-lock.transaction.release-idle-connection=true")
			.run(Servers.arguments("--spring.main.web-application-type=none", "--distributed-lock.jdbc.enabled=false",
					"--source=" + source, "--spring.jpa.properties.hibernate.generate_statistics=true", argument));
		this.application = this.context.getBean(RoutedApplication.class);
		this.service = this.context.getBean(RoutedApplication.Service.class);
		this.wallets = this.context.getBean(Wallets.class);
		this.factory = this.context.getBean(EntityManagerFactory.class);
		this.entities = SharedEntityManagerCreator.createSharedEntityManager(this.factory);
	}

	void openSession() {
		TransactionSynchronizationManager.bindResource(this.factory,
				new EntityManagerHolder(this.factory.createEntityManager()));
	}

	void closeSession() {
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

	/** A lazy connection selects its database only for a statement. */
	int depositAndFlush() {
		int balance = deposit();
		this.entities.flush();
		return balance;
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

	Object currentSchema() {
		return this.entities.createNativeQuery("SELECT current_schema()").getSingleResult();
	}

}
