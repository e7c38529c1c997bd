package io.distributedlock.benchmarks.shop;

import javax.sql.DataSource;

import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;

/**
 * One instance of the shop, with the locks of all contenders.
 */
@SpringBootApplication(proxyBeanMethods = false,
		excludeName = { "com.baomidou.lock.spring.boot.autoconfigure.LockAutoConfiguration",
				"com.baomidou.lock.spring.boot.autoconfigure.RedisTemplateLockAutoConfiguration" })
public class SaleApplication {

	/**
	 * Starts an instance, and returns its HTTP port.
	 */
	public static int start(int redisPort, String jdbcUrl, boolean database) {
		return new SpringApplicationBuilder(SaleApplication.class)
			.properties("server.address=127.0.0.1", "server.port=0", "spring.datasource.url=" + jdbcUrl,
					"spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + redisPort)
			// The other benchmarks put more stores and Commons Pool on the class path.
			.properties("distributed-lock.store=" + (database ? "jdbc" : "redis"),
					"distributed-lock.jdbc.enabled=" + database, "distributed-lock.jdbc.initialize-schema=always",
					"spring.data.redis.lettuce.pool.enabled=false")
			.run()
			.getEnvironment()
			.getRequiredProperty("local.server.port", Integer.class);
	}

	@Bean
	RedissonClient redisson(@Value("${spring.data.redis.port}") int port) {
		Config config = new Config();
		config.useSingleServer().setAddress("redis://127.0.0.1:" + port);
		return Redisson.create(config);
	}

	@Bean
	@ConditionalOnProperty(name = "distributed-lock.store", havingValue = "jdbc")
	DefaultLockRepository lockRepository(DataSource pool) {
		DefaultLockRepository repository = new DefaultLockRepository(pool);
		// The reference manual recommends this statement for PostgreSQL.
		repository.setInsertQuery(repository.getInsertQuery() + " ON CONFLICT DO NOTHING");
		return repository;
	}

	@Bean
	@ConditionalOnProperty(name = "distributed-lock.store", havingValue = "jdbc")
	@Qualifier("peer")
	JdbcLockRegistry jdbcLockRegistry(DefaultLockRepository repository) {
		return new JdbcLockRegistry(repository);
	}

	@Bean
	@ConditionalOnProperty(name = "distributed-lock.store", havingValue = "redis")
	@Qualifier("peer")
	RedisLockRegistry redisLockRegistry(RedisConnectionFactory redis) {
		RedisLockRegistry registry = new RedisLockRegistry(redis, "si");
		registry.setRedisLockType(RedisLockRegistry.RedisLockType.PUB_SUB_LOCK);
		return registry;
	}

}
