package io.distributedlock.boot.autoconfigure.properties;

import org.springframework.core.env.Environment;

/**
 * Whether the application wants virtual threads. Spring Boot's own {@code Threading} says
 * the same, and has moved to another package between two versions that this library
 * supports.
 */
public final class VirtualThreads {

	private VirtualThreads() {
	}

	/**
	 * Tells whether threads are to be virtual.
	 * @param environment what the application has set
	 * @return whether they are asked for
	 */
	public static boolean areWanted(Environment environment) {
		return environment.getProperty("spring.threads.virtual.enabled", boolean.class, false);
	}

}
