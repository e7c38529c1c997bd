package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.test.outage.Freezer;
import tools.jackson.databind.JsonNode;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Several instances of the application, with embedded servers of the tests' own.
 */
final class Instances implements AutoCloseable {

	private final List<ConfigurableApplicationContext> started = new ArrayList<>();

	ConfigurableApplicationContext start(String... properties) {
		return start(new Class<?>[] { SeckillApplication.class }, "target/test-servers", properties);
	}

	ConfigurableApplicationContext start(Class<?>[] sources, String directory, String... properties) {
		ConfigurableApplicationContext instance = new SpringApplicationBuilder(sources)
			.run(arguments(directory, properties));
		this.started.add(instance);
		return instance;
	}

	static String[] arguments(String directory, String... properties) {
		Map<String, String> arguments = new LinkedHashMap<>(
				Map.of("server.port", "0", "seckill.servers.directory", directory, "seckill.second-instance", "false"));
		for (String server : List.of("redis", "postgres", "etcd", "zookeeper", "redlock")) {
			arguments.put("seckill.servers." + server + "-port", "0");
		}
		for (String property : properties) {
			int equals = property.indexOf('=');
			arguments.put(property.substring(0, equals), property.substring(equals + 1));
		}
		return arguments.entrySet()
			.stream()
			.map((argument) -> "--" + argument.getKey() + "=" + argument.getValue())
			.toArray(String[]::new);
	}

	static Client client(ConfigurableApplicationContext instance) {
		return new Client(instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
	}

	/**
	 * Lets users who click twice storm a product, and waits for the end.
	 * @param product which product
	 * @param stock units to sell
	 * @param users how many users
	 * @param targets the instances that they come to
	 * @return the result
	 */
	static JsonNode storm(String product, int stock, int users, Client... targets) {
		List<String> urls = Arrays.stream(targets).map((target) -> "\"" + target.base() + "\"").toList();
		return targets[0].run("""
				{"productId": "%s", "stock": %d, "users": %d, "concurrency": 32, "clicks": 2, "targets": [%s]}"""
			.formatted(product, stock, users, String.join(", ", urls)));
	}

	/**
	 * Returns the processes of an embedded server.
	 * @param directory real path of the directory that the instances were started with
	 * @param server which server
	 * @return its processes, at least one
	 */
	static ProcessHandle[] processes(Path directory, String server) {
		String programs = directory.resolve(server) + "/";
		ProcessHandle[] processes = ProcessHandle.allProcesses()
			.filter((process) -> belongsTo(process, programs))
			.toArray(ProcessHandle[]::new);
		assertThat(processes).as("processes of " + programs).isNotEmpty();
		return processes;
	}

	// By its program, or, where that is not in the directory, by an option.
	private static boolean belongsTo(ProcessHandle process, String directory) {
		ProcessHandle.Info info = process.info();
		return info.command().orElse("").startsWith(directory) || Arrays.stream(info.arguments().orElse(new String[0]))
			.anyMatch((argument) -> argument.contains("=" + directory));
	}

	/** Lets embedded servers stand still, and returns the processes to thaw. */
	static ProcessHandle[] freeze(Path directory, List<String> servers) {
		Supplier<ProcessHandle[]> running = () -> servers.stream()
			.flatMap((server) -> Stream.of(processes(directory, server)))
			.toArray(ProcessHandle[]::new);
		Freezer.freeze(running.get());
		// PostgreSQL has a process for each connection, and may just have started one.
		ProcessHandle[] all = running.get();
		Freezer.freeze(all);
		return all;
	}

	/** Lets embedded servers stand still while something runs. */
	static void whileFrozen(Path directory, List<String> servers, Runnable meanwhile) {
		ProcessHandle[] processes = freeze(directory, servers);
		try {
			meanwhile.run();
		}
		finally {
			Freezer.thaw(processes);
		}
	}

	/** Kills the embedded Redis, runs an action, and starts Redis without its data. */
	static void whileRedisIsStopped(Path directory, Runnable action) throws IOException, InterruptedException {
		ProcessHandle redis = processes(directory, "redis")[0];
		String program = redis.info().command().orElseThrow();
		redis.destroyForcibly();
		try {
			action.run();
		}
		finally {
			// The configuration starts a daemon.
			new ProcessBuilder(program, directory.resolve("redis/redis.conf").toString()).start().waitFor();
		}
	}

	@Override
	public void close() {
		this.started.forEach(ConfigurableApplicationContext::close);
	}

}
