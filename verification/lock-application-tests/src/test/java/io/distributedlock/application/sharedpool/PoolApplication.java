package io.distributedlock.application.sharedpool;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.distributedlock.LockInspector;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.ReturnedConnections;
import io.distributedlock.application.Servers;
import io.distributedlock.application.transactions.TransactionDatabase;
import io.distributedlock.boot.autoconfigure.jdbc.LockDataSource;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Profile;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.context.request.ServletWebRequest;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application with the database store and the default pool.
 */
final class PoolApplication implements AutoCloseable {

	/** The store keeps one of the ten connections in reserve. */
	static final int CONNECTIONS = 9;

	static final ThreadLocal<String> ROUTING_KEY = new ThreadLocal<>();

	final ConfigurableApplicationContext context;

	final LockTemplate locks;

	final JdbcTemplate jdbc;

	final EntityManager entities;

	final Service service;

	private final List<Connection> occupied = new ArrayList<>();

	PoolApplication(String... properties) {
		this(List.of(Beans.class, ReturnedConnections.class), properties);
	}

	private PoolApplication(List<Class<?>> sources, String... properties) {
		this.context = new SpringApplicationBuilder(sources.toArray(Class<?>[]::new)).web(WebApplicationType.NONE)
			.properties("spring.jpa.hibernate.ddl-auto=create-drop", "distributed-lock.cache.enabled=true",
					"distributed-lock.command-timeout=3s", "distributed-lock.ttl=30s", "distributed-lock.wait-time=10s",
					"distributed-lock.store=jdbc", "management.endpoints.web.exposure.include=locks")
			.properties(properties)
			.run(Stream.of(Servers.argumentsOn(TransactionDatabase.url()))
				.filter((argument) -> !argument.startsWith("--distributed-lock.store"))
				.toArray(String[]::new));
		this.locks = this.context.getBean(LockTemplate.class);
		this.jdbc = this.context.getBean(JdbcTemplate.class);
		this.service = this.context.getBean(Service.class);
		this.entities = SharedEntityManagerCreator
			.createSharedEntityManager(this.context.getBean(EntityManagerFactory.class));
		transactions(false).executeWithoutResult((status) -> {
			for (int id = 0; id < 120; id++) {
				this.jdbc.update("INSERT INTO pool_article (id, sold) VALUES (?, 0)", id);
			}
			this.jdbc.update("INSERT INTO pool_article_labels (pool_article_id, labels) VALUES (0, 'new')");
		});
	}

	/** Starts an application whose pool is not intercepted. */
	static PoolApplication unwatched(String... properties) {
		return new PoolApplication(List.of(Beans.class), properties);
	}

	void openInView(Runnable work) {
		OpenEntityManagerInViewInterceptor interceptor = new OpenEntityManagerInViewInterceptor();
		interceptor.setEntityManagerFactory(this.context.getBean(EntityManagerFactory.class));
		ServletWebRequest request = new ServletWebRequest(new MockHttpServletRequest());
		interceptor.preHandle(request);
		try {
			work.run();
		}
		finally {
			interceptor.afterCompletion(request, null);
		}
	}

	TransactionTemplate transactions(boolean jpa) {
		return new TransactionTemplate(
				this.context.getBean(jpa ? "transactionManager" : "jdbcManager", PlatformTransactionManager.class));
	}

	static void afterCommit(Runnable listener) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				listener.run();
			}
		});
	}

	/** Borrows connections of a pool, as long transactions would. */
	synchronized void occupy(String pool, int connections) {
		try {
			for (int i = 0; i < connections; i++) {
				this.occupied.add(this.context.getBean(pool, DataSource.class).getConnection());
			}
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	synchronized void vacate() {
		this.occupied.forEach(JdbcUtils::closeConnection);
		this.occupied.clear();
	}

	StoreActivity store() {
		return this.context.getBean(LockInspector.class)
			.storeActivity()
			.stream()
			.filter((activity) -> activity.store().equals("jdbc"))
			.findFirst()
			.orElseThrow();
	}

	HikariPoolMXBean pool() {
		return this.context.getBean("dataSource", HikariDataSource.class).getHikariPoolMXBean();
	}

	int sold() {
		return this.jdbc.queryForObject("SELECT sum(sold) FROM pool_article", Integer.class);
	}

	@Override
	public void close() {
		vacate();
		List<ReturnedConnections> watches = this.context.getBeanProvider(ReturnedConnections.class).stream().toList();
		this.context.close();
		watches.forEach((returned) -> assertThat(returned.takeUses()).isEmpty());
	}

	static class Service {

		@DistributedLock(name = "article", key = "#key")
		public void locked(String key, Runnable work) {
			work.run();
		}

		@Transactional
		@DistributedLock(name = "article", key = "#key")
		public void lockedWithJpa(String key, Runnable work) {
			work.run();
		}

		@Transactional("jdbcManager")
		@DistributedLock(name = "article", key = "#key")
		public void lockedWithJdbc(String key, Runnable work) {
			work.run();
		}

		@Transactional(propagation = Propagation.NOT_SUPPORTED)
		@DistributedLock(name = "article", key = "#key")
		public void lockedWithoutTransaction(String key, Runnable work) {
			work.run();
		}

		@DistributedLock(name = "article", lockAll = { "#key", "#key + '-second'" })
		public void lockedTwice(String key, Runnable work) {
			work.run();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@AutoConfigurationPackage
	@EnableCaching
	@Import(Service.class)
	static class Beans {

		@Bean
		@Primary
		JpaTransactionManager transactionManager(EntityManagerFactory factory) {
			return new JpaTransactionManager(factory);
		}

		@Bean
		JdbcTransactionManager jdbcManager(DataSource source) {
			return new JdbcTransactionManager(source);
		}

		@Bean
		CacheManager cacheManager(RedisConnectionFactory redis) {
			return RedisCacheManager.create(redis);
		}

		@Bean
		@Profile({ "routed", "dedicated" })
		HikariDataSource main() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(TransactionDatabase.url());
			return pool;
		}

		@Bean
		@Profile({ "routed", "dedicated" })
		HikariDataSource other() {
			HikariDataSource pool = main();
			pool.setSchema("pg_catalog");
			pool.setMaximumPoolSize(1);
			return pool;
		}

		@Bean
		@Profile("lazy")
		static BeanPostProcessor lazyProxy() {
			return wrapping(LazyConnectionDataSourceProxy::new);
		}

		@Bean
		@Profile("logged")
		static BeanPostProcessor queryLog() {
			return wrapping((pool) -> ProxyDataSourceBuilder.create(pool).countQuery().build());
		}

		private static BeanPostProcessor wrapping(UnaryOperator<DataSource> wrapper) {
			return new BeanPostProcessor() {
				@Override
				public Object postProcessAfterInitialization(Object bean, String name) {
					return (bean instanceof DataSource pool) ? wrapper.apply(pool) : bean;
				}
			};
		}

		/** An engine without the library's support for JPA. */
		@Bean
		@Profile("plain")
		LockEngine plainLocks(List<LockStore> stores, @Value("${distributed-lock.store}") String store) {
			LockEngine.Builder engine = LockEngine.builder().defaultStore(store);
			stores.forEach(engine::store);
			return engine.build();
		}

		@Bean
		@Profile("dedicated")
		@LockDataSource
		HikariDataSource dedicated() {
			return main();
		}

		@Bean
		@Primary
		@Profile({ "routed", "dedicated" })
		DataSource router(HikariDataSource main, HikariDataSource other) {
			AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
				@Override
				protected Object determineCurrentLookupKey() {
					return ROUTING_KEY.get();
				}
			};
			router.setTargetDataSources(Map.of("other", other));
			router.setDefaultTargetDataSource(main);
			return router;
		}

	}

}
