package io.distributedlock.boot.autoconfigure.topology;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.distributedlock.boot.autoconfigure.etcd.EtcdLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.jdbc.JdbcLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.zookeeper.ZooKeeperLockStoreAutoConfiguration;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.test.contract.Commands;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * When an application shuts down cleanly, neither the library nor a store's client logs a
 * warning.
 */
@Tag("all")
class CleanShutdownTests {

	/** Background threads can log after the context has been closed. */
	private static final Duration AFTERWARDS = Duration.ofMillis(300);

	@ParameterizedTest
	@EnumSource
	void redis(RedisTopology topology) {
		List<String> warnings = new ArrayList<>();
		try (RedisTopology.Servers servers = topology.start()) {
			for (String client : RedisTopology.CLIENTS) {
				ApplicationContextRunner application = servers.application(client);
				warnings.addAll(warningsAtShutdown(client, application));
				if (topology != RedisTopology.REDLOCK) {
					warnings.addAll(warningsAtShutdown(client + " with wait-replicas",
							application.withPropertyValues("distributed-lock.redis.wait-replicas=1")));
				}
			}
		}
		assertThat(warnings).isEmpty();
	}

	@Test
	void jdbc() {
		assertThat(warningsAtShutdown("jdbc", Applications.runner()
			.withConfiguration(
					AutoConfigurations.of(DataSourceAutoConfiguration.class, JdbcLockStoreAutoConfiguration.class))
			.withPropertyValues("spring.datasource.url=jdbc:h2:mem:shutdown", "distributed-lock.store=jdbc",
					"distributed-lock.jdbc.initialize-schema=always")))
			.isEmpty();
	}

	@Test
	void etcd() {
		assumeThat(EtcdServer.isInstalled()).as(EtcdServer.INSTALL).isTrue();
		try (EtcdServer etcd = EtcdServer.start()) {
			assertThat(warningsAtShutdown("etcd",
					Applications.runner()
						.withConfiguration(AutoConfigurations.of(EtcdLockStoreAutoConfiguration.class))
						.withPropertyValues("distributed-lock.etcd.endpoints=" + etcd.endpoint())))
				.isEmpty();
		}
	}

	@Test
	void zooKeeper() {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.start()) {
			assertThat(warningsAtShutdown("zookeeper",
					Applications.runner()
						.withConfiguration(AutoConfigurations.of(ZooKeeperLockStoreAutoConfiguration.class))
						.withPropertyValues("distributed-lock.zookeeper.connect-string=" + server.connectString())))
				.isEmpty();
		}
	}

	/**
	 * Runs two instances and closes them.
	 */
	static List<String> warningsAtShutdown(String label, ApplicationContextRunner application) {
		Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
		Warnings warnings = new Warnings(label);
		// gRPC and some JDBC drivers use java.util.logging.
		SLF4JBridgeHandler bridge = new SLF4JBridgeHandler();
		java.util.logging.Logger.getLogger("").addHandler(bridge);
		// The logging configurations of the stores' tests hide the clients' warnings.
		Map<Logger, Level> hidden = root.getLoggerContext()
			.getLoggerList()
			.stream()
			.filter((logger) -> logger.getLevel() != null && !logger.isWarnEnabled())
			.collect(Collectors.toMap(Function.identity(), Logger::getLevel));
		hidden.keySet().forEach((logger) -> logger.setLevel(Level.WARN));
		root.addAppender(warnings);
		try {
			application.run((first) -> application.run((second) -> {
				Applications.useLocks(first, second);
				warnings.start();
			}));
			Commands.sleep(AFTERWARDS);
			return warnings.messages;
		}
		finally {
			root.detachAppender(warnings);
			hidden.forEach(Logger::setLevel);
			java.util.logging.Logger.getLogger("").removeHandler(bridge);
		}
	}

	private static final class Warnings extends AppenderBase<ILoggingEvent> {

		private final List<String> messages = new CopyOnWriteArrayList<>();

		private final String label;

		Warnings(String label) {
			this.label = label;
		}

		@Override
		protected void append(ILoggingEvent event) {
			if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
				this.messages.add(this.label + ": [" + event.getThreadName() + "] " + event.getLoggerName() + ": "
						+ event.getFormattedMessage());
			}
		}

	}

}
