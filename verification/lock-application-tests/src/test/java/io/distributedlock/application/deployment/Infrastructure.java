package io.distributedlock.application.deployment;

import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.broker.BrokerService;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.connection.SingleConnectionFactory;
import org.springframework.jms.core.JmsTemplate;

/**
 * The lock store and the in-JVM message broker that the instances share.
 */
final class Infrastructure implements AutoCloseable {

	static final String LEADER_QUEUE = "leader";

	/**
	 * The auto-configurations of other tests' libraries, which would slow each startup.
	 */
	private static final String UNUSED = "resilience4j|boot.(actuate|health|webflux|hibernate|data.jpa|validation|jackson)";

	private final Store store;

	private final int port;

	private final Runnable stopStore;

	private final BrokerService broker = new BrokerService();

	private final ActiveMQConnectionFactory connections;

	private final SingleConnectionFactory senderConnection;

	Infrastructure(Store store) throws Exception {
		this.broker.setBrokerName("deployment-" + UUID.randomUUID());
		this.broker.setPersistent(false);
		this.broker.setUseJmx(false);
		this.broker.setUseShutdownHook(false);
		this.broker.setAdvisorySupport(false);
		this.broker.start();
		this.connections = new ActiveMQConnectionFactory("vm://" + this.broker.getBrokerName() + "?create=false");
		this.connections.getPrefetchPolicy().setAll(1);
		this.senderConnection = new SingleConnectionFactory(this.connections);
		// The leader replaces each message, and stopped consumers can retain a few.
		for (int i = 0; i < 20; i++) {
			send(LEADER_QUEUE);
		}
		this.store = store;
		if (store == Store.REDIS) {
			RedisServerProcess redis = RedisServerProcess.start();
			this.port = redis.port();
			this.stopStore = redis::close;
		}
		else {
			PostgresServer postgres = PostgresServer.start();
			this.port = postgres.port();
			this.stopStore = postgres::close;
		}
	}

	TcpProxy newProxy() {
		return new TcpProxy(this.port);
	}

	List<String> storeProperties(TcpProxy proxy) {
		if (this.store == Store.REDIS) {
			return List.of("distributed-lock.store=redis", "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + proxy.port(), exclude(UNUSED + "|boot.jdbc"));
		}
		// HikariCP's close() waits for a pending login, by default for 30 seconds.
		return List.of("distributed-lock.store=jdbc", "distributed-lock.redis.enabled=false",
				"distributed-lock.jdbc.initialize-schema=always", exclude(UNUSED),
				"spring.datasource.url=jdbc:postgresql://" + proxy.address()
						+ "/postgres?user=postgres&loginTimeout=3");
	}

	private static String exclude(String packages) {
		return ImportCandidates.load(AutoConfiguration.class, null)
			.getCandidates()
			.stream()
			.filter(Pattern.compile(packages).asPredicate())
			.filter((name) -> !name.startsWith("io.distributedlock."))
			.collect(Collectors.joining(",", "spring.autoconfigure.exclude=", ""));
	}

	DefaultJmsListenerContainerFactory newContainerFactory() {
		DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
		factory.setConnectionFactory(this.connections);
		factory.setSessionTransacted(true);
		factory.setReceiveTimeout(100L);
		return factory;
	}

	void send(String queue) {
		new JmsTemplate(this.senderConnection).convertAndSend(queue, "message");
	}

	@Override
	public void close() {
		this.stopStore.run();
		this.senderConnection.destroy();
		try {
			this.broker.stop();
		}
		catch (Exception ex) {
			throw new IllegalStateException("The broker did not stop", ex);
		}
	}

	enum Store {

		REDIS, POSTGRESQL

	}

}
