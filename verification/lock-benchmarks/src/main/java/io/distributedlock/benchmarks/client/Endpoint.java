package io.distributedlock.benchmarks.client;

import java.time.Duration;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Group;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * A contender's server, and the connection settings that all libraries share.
 *
 * @param group the kind of server
 * @param client the client to use
 * @param port the server's port on the loopback interface
 * @param prefix letters and digits that separate the contender's keys or tables
 * @param jdbcConnections the size of a JDBC pool
 */
record Endpoint(Group group, Client client, int port, String prefix, int jdbcConnections) {

	static final String HOST = "127.0.0.1";

	/** The expiry of all locks, which is the default of most of the libraries. */
	static final Duration TTL = Duration.ofSeconds(30);

	/** The minimum hold time of a job. */
	static final Duration MIN_HOLD = Duration.ofSeconds(10);

	/** Long enough that no caller times out. */
	static final Duration WAIT_TIME = Duration.ofSeconds(30);

	/** No thread waits for a pooled connection in any scenario. */
	private static final int JEDIS_CONNECTIONS = 64;

	static final int JDBC_CONNECTIONS = 20;

	static final int FLEET_JDBC_CONNECTIONS = 5;

	String address() {
		return HOST + ":" + this.port;
	}

	RedisConnectionFactory redis() {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(HOST, this.port);
		if (this.client == Client.LETTUCE) {
			LettuceConnectionFactory factory = new LettuceConnectionFactory(server);
			factory.afterPropertiesSet();
			return factory;
		}
		GenericObjectPoolConfig<?> pool = new GenericObjectPoolConfig<>();
		pool.setMaxTotal(JEDIS_CONNECTIONS);
		pool.setMaxIdle(JEDIS_CONNECTIONS);
		JedisConnectionFactory factory = new JedisConnectionFactory(server,
				JedisClientConfiguration.builder().usePooling().poolConfig(pool).build());
		factory.afterPropertiesSet();
		return factory;
	}

	HikariDataSource database() {
		HikariDataSource dataSource = new HikariDataSource();
		dataSource.setJdbcUrl(this.group.jdbcUrl(this.port) + System.getProperty("url-options", ""));
		dataSource.setMaximumPoolSize(this.jdbcConnections);
		return dataSource;
	}

	/**
	 * Returns the contender's own table, so that its rows do not slow down the others.
	 */
	String table() {
		return this.prefix + "_lock";
	}

}
