package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

import javax.sql.DataSource;

import com.baomidou.lock.LockInfo;
import com.baomidou.lock.LockTemplate;
import com.baomidou.lock.executor.RedisTemplateLockExecutor;
import com.baomidou.lock.spring.boot.autoconfigure.Lock4jProperties;
import io.distributedlock.benchmarks.plan.Group;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;

import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;

/**
 * The peers that are built on Spring's Redis and JDBC support.
 */
final class PeerClients {

	private PeerClients() {
	}

	static boolean run(Lock lock, Runnable section) {
		lock.lock();
		try {
			section.run();
			return true;
		}
		finally {
			lock.unlock();
		}
	}

	static boolean tryRun(Lock lock, Duration waitTime, Runnable section) throws InterruptedException {
		if (!lock.tryLock(waitTime.toMillis(), TimeUnit.MILLISECONDS)) {
			return false;
		}
		try {
			section.run();
			return true;
		}
		finally {
			lock.unlock();
		}
	}

	static LockClient springIntegration(Endpoint endpoint) {
		LockRegistry<?> registry = registry(endpoint);
		return (key, section) -> run(registry.obtain(key), section);
	}

	static LockRegistry<?> registry(Endpoint endpoint) {
		return endpoint.group().isDatabase() ? jdbcRegistry(endpoint)
				: new RedisLockRegistry(endpoint.redis(), endpoint.prefix(), Endpoint.TTL);
	}

	private static JdbcLockRegistry jdbcRegistry(Endpoint endpoint) {
		DataSource database = endpoint.database();
		new JdbcTemplate(database).execute(
				"""
						CREATE TABLE IF NOT EXISTS %s_LOCK (lock_key CHAR(36) NOT NULL, region VARCHAR(100) NOT NULL, client_id CHAR(36),
						created_date TIMESTAMP(6) NOT NULL, expired_after TIMESTAMP(6) NOT NULL, PRIMARY KEY (lock_key, region))
						"""
					.formatted(endpoint.prefix()));
		DefaultLockRepository repository = new DefaultLockRepository(database);
		repository.setPrefix(endpoint.prefix() + "_");
		if (endpoint.group() == Group.POSTGRES) {
			// The reference manual recommends this statement for PostgreSQL.
			repository.setInsertQuery(repository.getInsertQuery() + " ON CONFLICT DO NOTHING");
		}
		repository.setTransactionManager(new JdbcTransactionManager(database));
		repository.afterPropertiesSet();
		repository.afterSingletonsInstantiated();
		repository.start();
		return new JdbcLockRegistry(repository, Endpoint.TTL);
	}

	static LockClient shedLock(Endpoint endpoint) {
		LockProvider provider = endpoint.group().isDatabase() ? jdbcProvider(endpoint)
				: new RedisLockProvider(endpoint.redis(), endpoint.prefix());
		return new ShedLockClient(provider);
	}

	private static LockProvider jdbcProvider(Endpoint endpoint) {
		JdbcTemplate jdbc = new JdbcTemplate(endpoint.database());
		jdbc.execute("""
				CREATE TABLE %s (name VARCHAR(64) NOT NULL, lock_until TIMESTAMP(3) NOT NULL,
				locked_at TIMESTAMP(3) NOT NULL, locked_by VARCHAR(255) NOT NULL, PRIMARY KEY (name))
				""".formatted(endpoint.table()));
		return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
			.withJdbcTemplate(jdbc)
			.withTableName(endpoint.table())
			.usingDbTime()
			.build());
	}

	/**
	 * Lock4j with a fixed expiry. Without one, it starts a timer thread for each lock,
	 * which lives for ten seconds.
	 */
	static LockClient lock4j(Endpoint endpoint) throws Exception {
		Lock4jProperties properties = new Lock4jProperties();
		LockTemplate template = new LockTemplate();
		template.setProperties(properties);
		template.setExecutors(
				List.of(new RedisTemplateLockExecutor(new StringRedisTemplate(endpoint.redis()), properties)));
		template.afterPropertiesSet();
		String prefix = endpoint.prefix() + ":";
		return (key, section) -> {
			LockInfo lock = template.lock(prefix + key, Endpoint.TTL.toMillis(), Endpoint.WAIT_TIME.toMillis());
			if (lock == null) {
				throw new IllegalStateException("Lock4j timed out waiting for " + key);
			}
			section.run();
			if (!template.releaseLock(lock)) {
				throw new IllegalStateException("Lock4j did not release " + key);
			}
			return true;
		};
	}

	private record ShedLockClient(LockProvider provider) implements LockClient {

		@Override
		public boolean run(String key, Runnable section) {
			return run(key, Duration.ZERO, section);
		}

		@Override
		public boolean runJob(String key, Runnable section) {
			return run(key, Endpoint.MIN_HOLD, section);
		}

		private boolean run(String key, Duration minHold, Runnable section) {
			Optional<SimpleLock> lock = this.provider
				.lock(new LockConfiguration(Instant.now(), key, Endpoint.TTL, minHold));
			if (lock.isPresent()) {
				section.run();
				lock.get().unlock();
			}
			return lock.isPresent();
		}

		@Override
		public void holdElsewhere(List<String> keys) {
			keys.forEach((key) -> this.provider
				.lock(new LockConfiguration(Instant.now(), key, Duration.ofDays(1), Duration.ZERO))
				.orElseThrow());
		}

	}

}
