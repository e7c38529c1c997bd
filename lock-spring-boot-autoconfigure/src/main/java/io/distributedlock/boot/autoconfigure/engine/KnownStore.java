package io.distributedlock.boot.autoconfigure.engine;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

import org.jspecify.annotations.Nullable;

import org.springframework.aot.AotDetector;
import org.springframework.boot.SpringBootVersion;

/**
 * The stores that come with this project, and what each needs to be there.
 */
public enum KnownStore {

	/** A Redis server, Sentinel or Cluster. */
	REDIS("the dependency " + starter() + ", and the spring.data.redis.* properties of your server."
			+ " If distributed-lock.redlock.nodes is set, it also requires distributed-lock.redis.enabled=true"),

	/** A quorum of Redis servers. */
	REDLOCK("the dependency " + starter() + ", and distributed-lock.redlock.nodes with at" + " least three servers"),

	/** A database. */
	JDBC("the dependency " + starter()
			+ "-jdbc, and a DataSource, for example from spring.datasource.url. With R2DBC, Spring Boot does"
			+ " not create a DataSource, so declare one with @Bean(defaultCandidate = false) @LockDataSource"),

	/** An etcd cluster. */
	ETCD("the dependency io.distributedlock:lock-spring-boot-starter-etcd, and distributed-lock.etcd.endpoints"),

	/** A ZooKeeper ensemble. */
	ZOOKEEPER("the dependency io.distributedlock:lock-spring-boot-starter-zookeeper, and"
			+ " distributed-lock.zookeeper.connect-string"),

	/** This JVM. */
	MEMORY("the dependency io.distributedlock:lock-test");

	/** Explains a missing store in an application that runs with generated code. */
	public static final String AOT = "This application was built with Spring AOT, which selects the lock stores at"
			+ " build time. To use another store, build the application with the dependency and the properties of"
			+ " that store, or start it without spring.aot.enabled=true.";

	private final String needs;

	KnownStore(String needs) {
		this.needs = needs;
	}

	/**
	 * Names the starter for Redis that suits the running Spring Boot.
	 * @return group and artifact; with {@code -jdbc} it is the starter for databases
	 */
	public static String starter() {
		return SpringBootVersion.getVersion().startsWith("3.") ? "io.distributedlock:lock-spring-boot-3-starter"
				: "io.distributedlock:lock-spring-boot-starter";
	}

	/**
	 * Says what a store needs.
	 * @param name name of the store
	 * @return a sentence, empty if the store is not one of these
	 */
	public static Optional<String> needs(@Nullable String name) {
		return Arrays.stream(values())
			.filter((store) -> store.name().equalsIgnoreCase(name))
			.map((store) -> AotDetector.useGeneratedArtifacts() ? AOT
					: "The store '" + name + "' requires " + store.needs + ". In addition, distributed-lock."
							+ store.name().toLowerCase(Locale.ROOT) + ".enabled must not be false. It must be true"
							+ " to combine the store 'memory' with another store.")
			.findFirst();
	}

	/**
	 * Points out a default store whose name may be misspelled.
	 * @param chosen the value of {@code distributed-lock.store}
	 * @return sentences to append to a message, empty if the value is missing or known
	 */
	public static String describeUnknown(@Nullable String chosen) {
		if (chosen == null || chosen.isBlank() || needs(chosen.trim()).isPresent()) {
			return "";
		}
		return " distributed-lock.store is '" + chosen + "', which is not a built-in store. Unless it names a custom"
				+ " LockStore, set it to one of " + Arrays.toString(values()).toLowerCase(Locale.ROOT) + ".";
	}

}
