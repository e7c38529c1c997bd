package io.distributedlock.application.jpa;

import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceContext;
import org.apache.ibatis.annotations.Param;
import org.apache.ibatis.annotations.Select;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What a thread has read before a lock, in a view or in a transaction around it, and what
 * it reads under the lock. "Somebody else" is another connection.
 */
@Tag("gate")
class EarlierReadsTests {

	private static ConfigurableApplicationContext application;

	private static Stock stock;

	private static TransactionTemplate transaction;

	private final EntityManager entities = SharedEntityManagerCreator
		.createSharedEntityManager(application.getBean(EntityManagerFactory.class));

	@BeforeAll
	static void start() {
		application = new SpringApplicationBuilder(StockApplication.class).run(
				Servers.arguments("--spring.main.web-application-type=none", "--spring.jpa.hibernate.ddl-auto=create"));
		stock = application.getBean(Stock.class);
		transaction = new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@BeforeEach
	void fill() {
		somebodyElse("TRUNCATE product, review");
		somebodyElse("INSERT INTO product (id, stock, note) VALUES ('phone', 6, ''), ('book', 1, '')");
		somebodyElse("INSERT INTO review (id, product_id, text) VALUES (-1, 'phone', 'good')");
	}

	@Test
	void lockedMethodReadsInAViewWhatWasCommittedWhenItGotTheLock() {
		withinAView(() -> {
			Product shown = read("phone");
			somebodyElse("UPDATE product SET stock = 5");

			assertThat(stock.sell("phone")).isEqualTo(4);

			assertThat(read("phone")).isSameAs(shown);
			assertThat(shown.stock).isEqualTo(4);
			assertThat(shown.reviews).hasSize(1);
		});
		assertThat(stored("SELECT stock FROM product WHERE id = 'phone'")).isEqualTo("4");
	}

	@Test
	void lockedMethodReadsInATransactionAroundItWhatWasCommittedWhenItGotTheLock() {
		transaction.executeWithoutResult((status) -> {
			read("phone");
			somebodyElse("UPDATE product SET stock = 5");

			assertThat(stock.sell("phone")).isEqualTo(4);
		});
		assertThat(stored("SELECT stock FROM product WHERE id = 'phone'")).isEqualTo("4");
	}

	@Test
	void collectionThatWasReadBeforeIsReadAgain() {
		withinAView(() -> {
			assertThat(read("phone").reviews).hasSize(1);
			somebodyElse("INSERT INTO review (id, product_id, text) VALUES (-2, 'phone', 'bad')");

			assertThat(stock.reviews("phone")).isEqualTo(2);
		});
	}

	@Test
	void lockTakenInCodeForgetsEarlierReadsToo() {
		LockTemplate locks = application.getBean(LockTemplate.class);
		withinAView(() -> {
			read("phone");
			somebodyElse("UPDATE product SET stock = 5");
			assertThat(locks.<Integer, RuntimeException>execute(LockRequest.of("stock", "phone"),
					(lease) -> read("phone").stock))
				.isEqualTo(5);

			somebodyElse("UPDATE product SET stock = 4");
			assertThat(locks.<Integer, RuntimeException>executeAll(
					List.of(LockRequest.of("stock", "phone"), LockRequest.of("stock", "book")),
					(leases) -> read("phone").stock))
				.isEqualTo(4);
		});
	}

	@Test
	void changeThatIsNotWrittenYetSurvives() {
		withinAView(() -> {
			read("phone").note = "new price";
			somebodyElse("UPDATE product SET stock = 0 WHERE id = 'book'");
			read("book");

			assertThat(stock.sell("phone")).isEqualTo(5);
		});
		assertThat(stored("SELECT note || stock FROM product WHERE id = 'phone'")).isEqualTo("new price5");
	}

	@Test
	void changeThatWouldUndoThatOfSomebodyElseIsRefused() {
		withinAView(() -> {
			read("phone").note = "new price";
			somebodyElse("UPDATE product SET stock = 5");

			assertThatExceptionOfType(ObjectOptimisticLockingFailureException.class)
				.isThrownBy(() -> stock.sell("phone"))
				.withMessageContaining("Product with id phone was changed by another transaction")
				.withMessageContaining("'stock:phone'");
		});
		assertThat(stored("SELECT note || stock FROM product WHERE id = 'phone'")).isEqualTo("5");
		assertThat(stock.sell("phone")).as("the lock is free").isEqualTo(4);
	}

	@Test
	void whatIsAddedInATransactionAroundTheLockSurvives() {
		transaction.executeWithoutResult((status) -> {
			Product phone = read("phone");
			phone.reviews.add(new Review(phone, "loud"));
			this.entities.persist(new Product("lamp", 3));
			read("book");
			somebodyElse("UPDATE product SET stock = 7 WHERE id = 'book'");

			assertThat(stock.sell("book")).isEqualTo(6);
			assertThat(stock.reviews("phone")).isEqualTo(2);
		});
		assertThat(stored("SELECT count(*) FROM review")).isEqualTo("2");
		assertThat(stored("SELECT stock FROM product WHERE id = 'lamp'")).isEqualTo("3");
	}

	@Test
	void refreshDoesNotReachChangesOfWhatIsReferredTo() {
		transaction.executeWithoutResult((status) -> {
			read("phone").reviews.get(0).text = "very good";
			somebodyElse("UPDATE product SET stock = 5");

			assertThat(stock.sell("phone")).isEqualTo(4);
		});
		assertThat(stored("SELECT text FROM review")).isEqualTo("very good");
	}

	@Test
	void whatWasDeletedMeanwhileIsNotThereAnyMore() {
		withinAView(() -> {
			read("book");
			somebodyElse("DELETE FROM product WHERE id = 'book'");

			assertThat(stock.isThere("book")).isFalse();
		});
		transaction.executeWithoutResult((status) -> {
			read("phone").reviews.size();
			somebodyElse("DELETE FROM review");

			assertThat(stock.reviews("phone")).isZero();
		});
	}

	@Test
	void nestedLockKeepsWhatTheOuterOneHasChanged() {
		assertThat(stock.sellTwice("phone")).isEqualTo(4);
		assertThat(stored("SELECT stock FROM product WHERE id = 'phone'")).isEqualTo("4");
	}

	@Test
	void myBatisReadsAgainInATransactionAroundTheLock() throws Exception {
		SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
		factory.setDataSource(Servers.POSTGRES.dataSource());
		factory.afterPropertiesSet();
		factory.getObject().getConfiguration().addMapper(StockMapper.class);
		StockMapper mapper = new SqlSessionTemplate(factory.getObject()).getMapper(StockMapper.class);
		LockTemplate locks = application.getBean(LockTemplate.class);
		transaction.executeWithoutResult((status) -> {
			assertThat(mapper.stock("phone")).isEqualTo(6);
			somebodyElse("UPDATE product SET stock = 5");
			assertThat(mapper.stock("phone")).as("remembered").isEqualTo(6);

			assertThat(locks.<Integer, RuntimeException>execute(LockRequest.of("stock", "phone"),
					(lease) -> mapper.stock("phone")))
				.isEqualTo(5);
		});
	}

	private Product read(String id) {
		return this.entities.find(Product.class, id);
	}

	private static void somebodyElse(String sql) {
		Servers.POSTGRES.query(sql);
	}

	private static String stored(String sql) {
		return Servers.POSTGRES.query(sql).get(0);
	}

	/** As spring.jpa.open-in-view does for a request. */
	private static void withinAView(Runnable request) {
		EntityManagerFactory factory = application.getBean(EntityManagerFactory.class);
		try (EntityManager ofRequest = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(ofRequest));
			try {
				request.run();
			}
			finally {
				TransactionSynchronizationManager.unbindResource(factory);
			}
		}
	}

	interface StockMapper {

		@Select("SELECT stock FROM product WHERE id = #{id}")
		int stock(@Param("id") String id);

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	@Import(Stock.class)
	static class StockApplication {

	}

	static class Stock {

		@PersistenceContext
		EntityManager entities;

		private final LockTemplate locks;

		Stock(LockTemplate locks) {
			this.locks = locks;
		}

		@Transactional
		@DistributedLock(name = "stock", key = "#id")
		public int sell(String id) {
			return --this.entities.find(Product.class, id).stock;
		}

		@Transactional
		@DistributedLock(name = "stock", key = "#id")
		public int sellTwice(String id) {
			Product product = this.entities.find(Product.class, id);
			product.stock--;
			return this.locks.execute(LockRequest.of("stock", id), (lease) -> --product.stock);
		}

		@Transactional
		@DistributedLock(name = "stock", key = "#id")
		public int reviews(String id) {
			return this.entities.find(Product.class, id).reviews.size();
		}

		@Transactional
		@DistributedLock(name = "stock", key = "#id")
		public boolean isThere(String id) {
			return this.entities.find(Product.class, id) != null;
		}

	}

}
