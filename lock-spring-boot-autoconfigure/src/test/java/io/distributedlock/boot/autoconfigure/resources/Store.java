package io.distributedlock.boot.autoconfigure.resources;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.testsupport.FreePorts;

/**
 * A store with its servers, and the clients that can connect to it. The slowest stores
 * are first, so that they do not run alone at the end.
 */
enum Store {

	/** One node has all slots, and announces the port of its proxy. */
	CLUSTER(Client.LETTUCE_EPOLL, Client.JEDIS) {
		@Override
		void start(Servers servers) {
			int port = FreePorts.reserve();
			RedisServerProcess node = RedisServerProcess.start("--cluster-enabled", "yes", "--cluster-announce-ip",
					"127.0.0.1", "--cluster-announce-port", String.valueOf(port));
			add(servers, port, node);
			node.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			node.command("CLUSTER", "SAVECONFIG");
			servers.configure("distributed-lock.store=redis", "spring.data.redis.cluster.nodes=127.0.0.1:" + port);
		}
	},

	/** Only the client for TLS uses Netty, and it requires the epoll jar. */
	ZOOKEEPER(Client.ZOOKEEPER, Client.ZOOKEEPER_EPOLL) {
		@Override
		void start(Servers servers) {
			ZooKeeperServerProcess server = ZooKeeperServerProcess.start();
			servers.closeLater(server::close);
			int port = servers.disturb(FreePorts.reserve(),
					new Servers.Server(server.port(), server::freeze, server::thaw, server::kill, server::restart));
			servers.configure("distributed-lock.store=zookeeper", "distributed-lock.zookeeper.tick-time=1s",
					"distributed-lock.zookeeper.connection-timeout=500ms",
					"distributed-lock.zookeeper.connect-string=127.0.0.1:" + port);
		}
	},

	ETCD(Client.JETCD_EPOLL, Client.JETCD_NIO) {
		@Override
		void start(Servers servers) {
			EtcdServer server = EtcdServer.start("--heartbeat-interval", "20", "--election-timeout", "200");
			servers.closeLater(server::close);
			int port = servers.disturb(FreePorts.reserve(),
					new Servers.Server(server.port(), server::freeze, server::thaw, server::kill, server::restart));
			servers.configure("distributed-lock.store=etcd",
					"distributed-lock.etcd.endpoints=http://127.0.0.1:" + port);
		}
	},

	POSTGRES(Client.HIKARI) {
		@Override
		void start(Servers servers) {
			PostgresServer server = PostgresServer.start();
			servers.closeLater(server::close);
			int port = servers.disturb(FreePorts.reserve(),
					new Servers.Server(server.port(), server::pause, server::resume, server::kill, server::restart));
			servers.configure("distributed-lock.store=jdbc", "distributed-lock.jdbc.initialize-schema=always",
					"spring.datasource.url=jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres");
		}
	},

	/** One of the three servers is disturbed. */
	REDLOCK(Client.LETTUCE_EPOLL, Client.LETTUCE_NIO, Client.JEDIS) {
		@Override
		void start(Servers servers) {
			StringBuilder nodes = new StringBuilder("127.0.0.1:")
				.append(add(servers, FreePorts.reserve(), RedisServerProcess.start()));
			for (int i = 0; i < 2; i++) {
				RedisServerProcess node = RedisServerProcess.start();
				servers.closeLater(node::close);
				nodes.append(",127.0.0.1:").append(node.port());
			}
			servers.configure("distributed-lock.store=redlock", "distributed-lock.redlock.nodes=" + nodes);
		}
	},

	SENTINEL(Client.LETTUCE_EPOLL, Client.JEDIS) {
		@Override
		void start(Servers servers) throws IOException {
			RedisServerProcess primary = RedisServerProcess.start();
			servers.closeLater(primary::close);
			Path file = Files.createTempFile("sentinel-", ".conf");
			servers.closeLater(file.toFile()::delete);
			Files.writeString(file, "sentinel monitor main 127.0.0.1 " + primary.port() + " 1\n");
			int port = add(servers, FreePorts.reserve(), RedisServerProcess.startSentinel(FreePorts.reserve(), file));
			servers.configure("distributed-lock.store=redis", "spring.data.redis.sentinel.master=main",
					"spring.data.redis.sentinel.nodes=127.0.0.1:" + port);
		}
	},

	REDIS(Client.LETTUCE_EPOLL, Client.LETTUCE_NIO, Client.JEDIS) {
		@Override
		void start(Servers servers) {
			servers.configure("distributed-lock.store=redis", "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + add(servers, FreePorts.reserve(), RedisServerProcess.start()));
		}
	};

	private final List<Client> clients;

	Store(Client... clients) {
		this.clients = List.of(clients);
	}

	List<Client> clients() {
		return this.clients;
	}

	abstract void start(Servers servers) throws IOException;

	private static int add(Servers servers, int proxyPort, RedisServerProcess server) {
		servers.closeLater(server::close);
		return servers.disturb(proxyPort,
				new Servers.Server(server.port(), server::freeze, server::thaw, server::kill, server::restart));
	}

}
