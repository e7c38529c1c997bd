package io.distributedlock.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.etcd.jetcd.Client;
import org.postgresql.ds.PGSimpleDataSource;

import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.etcd.EtcdLockStore;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.zookeeper.ZooKeeperLockStore;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Where locks are kept.
 */
enum Store {

	REDIS {
		@Override
		LockStore connect(String port) {
			return redis(port).build();
		}
	},

	POSTGRESQL {
		@Override
		LockStore connect(String url) {
			PGSimpleDataSource source = new PGSimpleDataSource();
			source.setUrl(url);
			return JdbcLockStore.builder(source).build();
		}
	},

	/** For load. Without a pool, PostgreSQL starts a process for each command. */
	POOLED_DATABASE {
		@Override
		LockStore connect(String url) {
			HikariDataSource source = new HikariDataSource();
			source.setJdbcUrl(url);
			return JdbcLockStore.builder(source).build();
		}
	},

	ETCD {
		@Override
		LockStore connect(String endpoint) {
			return EtcdLockStore.builder(Client.builder().endpoints(endpoint).build()).build();
		}
	},

	ZOOKEEPER {
		@Override
		LockStore connect(String address) {
			return ZooKeeperLockStore.builder(address).build();
		}
	};

	abstract LockStore connect(String address);

	LockEngine open(String address) {
		return LockEngine.builder().store(connect(address)).build();
	}

	private static RedisLockStore.Builder redis(String port) {
		LettuceConnectionFactory connections = new LettuceConnectionFactory(
				new RedisStandaloneConfiguration("127.0.0.1", Integer.parseInt(port)));
		connections.afterPropertiesSet();
		connections.start();
		return RedisLockStore.builder(connections);
	}

}
