package io.distributedlock.boot.autoconfigure.resources;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;

/**
 * The client of a store, with its network transport. As in an application, the class path
 * selects the Redis client and Netty's transport.
 */
enum Client {

	LETTUCE_EPOLL, LETTUCE_NIO, JEDIS, HIKARI, JETCD_EPOLL, JETCD_NIO, ZOOKEEPER, ZOOKEEPER_EPOLL;

	boolean usesEpoll() {
		return name().endsWith("_EPOLL");
	}

	String classPath() {
		return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> includes(Path.of(entry).toFile().getName()))
			.collect(Collectors.joining(File.pathSeparator));
	}

	private boolean includes(String jar) {
		return !jar.startsWith((this != JEDIS) ? "jedis-" : "lettuce-") && (usesEpoll() || !jar.contains("-epoll-"));
	}

	List<String> properties() {
		return switch (this) {
			case LETTUCE_EPOLL, LETTUCE_NIO, JEDIS -> List.of(configuration(DataRedisAutoConfiguration.class),
					"spring.data.redis.connect-timeout=250ms", "distributed-lock.redis.start-when-unavailable=true");
			case HIKARI -> List.of(configuration(DataSourceAutoConfiguration.class),
					"spring.datasource.hikari.maximum-pool-size=5", "spring.datasource.hikari.connection-timeout=250");
			case ZOOKEEPER_EPOLL -> List.of("zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty");
			case JETCD_EPOLL, JETCD_NIO, ZOOKEEPER -> List.of();
		};
	}

	private static String configuration(Class<?> type) {
		return MeasuredApplication.CLIENT_CONFIGURATION + "=" + type.getName();
	}

}
