package io.distributedlock.application;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;

/**
 * The database and the Redis of all applications in this JVM.
 */
public final class Servers {

	/** Ends with the JVM. */
	public static final PostgresServer POSTGRES = PostgresServer.start();

	/** Ends with the JVM. */
	public static final RedisServerProcess REDIS = RedisServerProcess.start();

	static {
		Runtime.getRuntime().addShutdownHook(new Thread(() -> {
			POSTGRES.close();
			REDIS.close();
		}));
	}

	private Servers() {
	}

	/**
	 * Returns what an application needs to find the servers.
	 * @param more arguments of its own
	 * @return command line arguments
	 */
	public static String[] arguments(String... more) {
		return argumentsOn(POSTGRES.url(), more);
	}

	/**
	 * Returns what an application on another database needs to find the servers.
	 * @param url the database
	 * @param more arguments of its own
	 * @return command line arguments
	 */
	public static String[] argumentsOn(String url, String... more) {
		List<String> arguments = new ArrayList<>(List.of("--spring.datasource.url=" + url,
				"--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + REDIS.port(),
				"--distributed-lock.store=redis", "--distributed-lock.jdbc.initialize-schema=always", "--server.port=0",
				"--server.address=127.0.0.1", "--spring.main.banner-mode=off", "--logging.level.root=warn"));
		arguments.addAll(List.of(more));
		return arguments.toArray(String[]::new);
	}

}
