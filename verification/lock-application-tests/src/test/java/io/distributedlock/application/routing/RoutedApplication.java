package io.distributedlock.application.routing;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.application.Servers;
import io.distributedlock.spring.DistributedLock;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@AutoConfigurationPackage
@Import({ RoutedApplication.Service.class, RoutedApplication.OutermostAspect.class,
		RoutedApplication.MiddleAspect.class, RoutedApplication.InnermostAspect.class })
class RoutedApplication implements DisposableBean {

	final Map<Database, HikariDataSource> pools = new EnumMap<>(Database.class);

	/** Selects the database if the thread has set no key. */
	volatile Supplier<Database> fallback = () -> Database.DEFAULT;

	void routeReadOnlyTransactionsToTheReplica() {
		this.fallback = () -> TransactionSynchronizationManager.isCurrentTransactionReadOnly() ? Database.DEFAULT
				: Database.SELECTED;
	}

	@Bean
	DataSource dataSource(@Value("${source}") Source source) {
		for (Database database : Database.values()) {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl(Servers.POSTGRES.url() + "&options=-c%20"
					+ ((database == Database.REPLICA) ? "default_transaction_read_only=on" : "synchronous_commit=off"));
			pool.setSchema(database.schema());
			// The reload must not need a second connection.
			pool.setMaximumPoolSize(1);
			this.pools.put(database, pool);
		}
		return source.create(this.pools,
				() -> (Database.current.get() != null) ? Database.current.get() : this.fallback.get());
	}

	@Override
	public void destroy() {
		this.pools.values().forEach(HikariDataSource::close);
	}

	private static Object route(ProceedingJoinPoint call) throws Throwable {
		Database.current.set(Database.SELECTED);
		try {
			return call.proceed();
		}
		finally {
			Database.current.remove();
		}
	}

	static class Service {

		@DistributedLock(name = "wallet")
		public <T> T locked(Supplier<T> body) {
			return body.get();
		}

		@Transactional
		@DistributedLock(name = "wallet")
		public <T> T lockedTransaction(Supplier<T> body) {
			return body.get();
		}

		@Transactional(propagation = Propagation.REQUIRES_NEW)
		@DistributedLock(name = "wallet")
		public <T> T lockedNewTransaction(Supplier<T> body) {
			return body.get();
		}

		@Outermost
		@Transactional
		@DistributedLock(name = "wallet")
		public <T> T routedOutsideTheLock(Supplier<T> body) {
			return body.get();
		}

		@Middle
		@Transactional
		@DistributedLock(name = "wallet")
		public <T> T routedInsideTheLock(Supplier<T> body) {
			return body.get();
		}

		@Innermost
		@Transactional
		@DistributedLock(name = "wallet")
		public <T> T routedInsideTheTransaction(Supplier<T> body) {
			return body.get();
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Outermost {

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Middle {

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Innermost {

	}

	@Aspect
	@Order(Ordered.HIGHEST_PRECEDENCE + 2)
	static class OutermostAspect {

		@Around("@annotation(io.distributedlock.application.routing.RoutedApplication.Outermost)")
		public Object around(ProceedingJoinPoint call) throws Throwable {
			return route(call);
		}

	}

	@Aspect
	@Order(Ordered.LOWEST_PRECEDENCE - 1)
	static class MiddleAspect {

		@Around("@annotation(io.distributedlock.application.routing.RoutedApplication.Middle)")
		public Object around(ProceedingJoinPoint call) throws Throwable {
			return route(call);
		}

	}

	@Aspect
	static class InnermostAspect {

		@Around("@annotation(io.distributedlock.application.routing.RoutedApplication.Innermost)")
		public Object around(ProceedingJoinPoint call) throws Throwable {
			return route(call);
		}

	}

}
