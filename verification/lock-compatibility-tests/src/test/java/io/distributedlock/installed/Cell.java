package io.distributedlock.installed;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * One class path of the matrix: a starter with some optional dependencies.
 *
 * @param boot the version of Spring Boot
 * @param store the name of the store
 * @param variant describes the optional dependencies
 * @param options the optional dependencies
 */
record Cell(String boot, String store, String variant, Set<Option> options) {

	private static final String STARTER = "org.springframework.boot:spring-boot-starter-";

	/**
	 * Returns the starter alone, with each option, with all options, and with all but
	 * one.
	 */
	static List<Cell> row(String boot, String store) {
		List<Cell> cells = new ArrayList<>();
		cells.add(new Cell(boot, store, "alone", Set.of()));
		cells.add(new Cell(boot, store, "with all", EnumSet.allOf(Option.class)));
		for (Option option : Option.values()) {
			cells.add(new Cell(boot, store, "with " + option, Set.of(option)));
			cells.add(new Cell(boot, store, "without " + option, EnumSet.complementOf(EnumSet.of(option))));
		}
		return cells;
	}

	String name() {
		return this.boot + " " + this.store + " " + this.variant;
	}

	String module() {
		return name().replace(' ', '-');
	}

	/**
	 * The optional dependencies come first, as in an existing application that adds the
	 * starter. Their exclusions then take precedence.
	 */
	String pom(List<String> additions) {
		List<String> dependencies = new ArrayList<>(additions);
		this.options.forEach((option) -> dependencies.add(coordinates(option)));
		if (this.store.equals("jdbc") || this.options.contains(Option.JPA)) {
			dependencies.add("com.h2database:h2");
		}
		boolean boot3 = this.boot.startsWith("3.");
		boolean separateStarter = !this.store.equals("etcd") && !this.store.equals("zookeeper");
		dependencies.add("io.distributedlock:lock-spring-boot-" + ((boot3 && separateStarter) ? "3-starter" : "starter")
				+ (this.store.startsWith("red") ? "" : "-" + this.store));
		// The cell without options finds this dependency through the error message.
		if (boot3 && !separateStarter && !this.options.isEmpty()) {
			dependencies.add("io.distributedlock:lock-spring-boot-3-autoconfigure");
		}
		return """
				<project>
					<modelVersion>4.0.0</modelVersion>
					<parent>
						<groupId>org.springframework.boot</groupId>
						<artifactId>spring-boot-starter-parent</artifactId>
						<version>%s</version>
						<relativePath/>
					</parent>
					<groupId>com.example</groupId>
					<artifactId>%s</artifactId>
					<dependencies>%s</dependencies>
				</project>
				""".formatted(this.boot, module(), dependencies.stream().map(this::xml).collect(Collectors.joining()));
	}

	private String coordinates(Option option) {
		return switch (option) {
			case ACTUATOR -> STARTER + "actuator";
			case MICROMETER -> "io.micrometer:micrometer-core";
			case MVC -> STARTER + "web";
			case WEBFLUX -> STARTER + "webflux";
			case SECURITY -> STARTER + "security";
			case TRANSACTIONS -> "org.springframework:spring-tx";
			case JPA -> STARTER + "data-jpa";
			case KOTLIN -> "org.jetbrains.kotlin:kotlin-reflect";
			case COROUTINES -> "org.jetbrains.kotlinx:kotlinx-coroutines-reactor";
			case SHEDLOCK -> "net.javacrumbs.shedlock:shedlock-spring:" + contemporary("6.10.0", "7.12.0");
			case INTEGRATION -> STARTER + "integration";
			case KAFKA -> "org.springframework.kafka:spring-kafka";
			case JEDIS -> "redis.clients:jedis";
			case REDISSON -> "org.redisson:redisson-spring-boot-starter:"
					+ contemporary("3.52.0", this.boot.startsWith("4.0.") ? "4.0.0" : "4.9.0");
		};
	}

	private String contemporary(String boot3, String boot4) {
		return this.boot.startsWith("3.") ? boot3 : boot4;
	}

	private String xml(String coordinates) {
		boolean ours = coordinates.startsWith("io.distributedlock:");
		String[] parts = (ours ? coordinates + ":" + Programs.LOCK_VERSION : coordinates).split(":");
		String version = (parts.length > 2) ? "<version>" + parts[2] + "</version>" : "";
		String exclusions = (ours && this.options.contains(Option.JEDIS))
				? "<exclusions><exclusion><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId></exclusion></exclusions>"
				: "";
		return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s%s</dependency>".formatted(parts[0],
				parts[1], version, exclusions);
	}

	enum Option {

		ACTUATOR, MICROMETER, MVC, WEBFLUX, SECURITY, TRANSACTIONS, JPA, KOTLIN, COROUTINES, SHEDLOCK, INTEGRATION,
		KAFKA, JEDIS, REDISSON

	}

}
