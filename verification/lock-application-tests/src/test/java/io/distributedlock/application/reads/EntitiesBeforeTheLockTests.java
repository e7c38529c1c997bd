package io.distributedlock.application.reads;

import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.application.reads.Parcel.Thing;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Taking a lock within a transaction neither refuses nor loses what the transaction does.
 */
@Tag("gate")
class EntitiesBeforeTheLockTests {

	private static ConfigurableApplicationContext application;

	private static EntityManager entities;

	private TransactionTemplate transaction;

	@BeforeAll
	static void start() {
		application = new SpringApplicationBuilder(ParcelApplication.class).run(
				Servers.arguments("--spring.main.web-application-type=none", "--spring.jpa.hibernate.ddl-auto=create"));
		entities = SharedEntityManagerCreator
			.createSharedEntityManager(application.getBean(EntityManagerFactory.class));
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@BeforeEach
	void fill() {
		this.transaction = new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
		Servers.POSTGRES.query("TRUNCATE parcel, thing");
		this.transaction.executeWithoutResult((status) -> {
			Parcel parcel = new Parcel("p");
			entities.persist(parcel);
			entities.persist(new Thing("a", parcel));
			entities.persist(new Thing("b", parcel));
		});
	}

	@Test
	void changeOfAnEntityWithAValueObjectIsKept() {
		this.transaction.executeWithoutResult((status) -> {
			parcel().note = "changed";
			lock();
		});
		assertThat(stored("SELECT note FROM parcel")).isEqualTo("changed");
	}

	@Test
	void changeOfARowThatTheDatabaseHasRoundedIsKept() {
		this.transaction.executeWithoutResult((status) -> {
			Parcel added = new Parcel("q");
			entities.persist(added);
			entities.flush();
			added.note = "changed";
			lock();
		});
		assertThat(stored("SELECT note FROM parcel WHERE id = 'q'")).isEqualTo("changed");
	}

	@Test
	void collectionAtHandGoesOnWorking() {
		this.transaction.executeWithoutResult((status) -> {
			List<Thing> things = parcel().things;
			lock();
			assertThat(things).hasSize(2);
			lock();
			things.remove(0);
		});
		assertThat(stored("SELECT count(*) FROM thing")).isEqualTo("1");
	}

	@Test
	void whatIsAboutToBeRemovedIsRemoved() {
		this.transaction.executeWithoutResult((status) -> {
			parcel();
			entities.remove(entities.find(Thing.class, "a"));
			lock();
		});
		assertThat(stored("SELECT count(*) FROM thing")).isEqualTo("1");
	}

	@Test
	void collectionThatIsOnlyReadIsReadAgain() {
		this.transaction.setReadOnly(true);
		this.transaction.executeWithoutResult((status) -> {
			Parcel parcel = parcel();
			assertThat(parcel.things).hasSize(2);
			Servers.POSTGRES.query("DELETE FROM thing WHERE id = 'a'");
			lock();
			assertThat(parcel.things).hasSize(1);
		});
	}

	private static Parcel parcel() {
		return entities.find(Parcel.class, "p");
	}

	private static void lock() {
		application.getBean(LockTemplate.class).executeWithoutResult(LockRequest.of("parcel", "p"), (lease) -> {
		});
	}

	private static String stored(String sql) {
		return Servers.POSTGRES.query(sql).get(0);
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	static class ParcelApplication {

	}

}
