package io.distributedlock.boot.autoconfigure.diagnostics;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.util.ClassUtils;

/**
 * Refuses a Spring Boot that the library does not work on, or not with this starter,
 * before anything else fails with a text that helps nobody.
 */
final class SpringBootVersionCheck implements ApplicationListener<ApplicationEnvironmentPreparedEvent> {

	/** This class has no supertype, so it loads without any optional dependency. */
	private static final String MARK_OF_BOOT_3 = "io.distributedlock.boot3.autoconfigure.LockHealthContributorAutoConfiguration";

	@Override
	public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
		check(SpringBootVersion.getVersion(),
				ClassUtils.isPresent(MARK_OF_BOOT_3, SpringBootVersionCheck.class.getClassLoader()));
	}

	/**
	 * Checks what is there.
	 * @param version the version of Spring Boot
	 * @param forBoot3 whether the library's part for Spring Boot 3 is there
	 */
	static void check(String version, boolean forBoot3) {
		String[] parts = version.split("\\.");
		int major = Integer.parseInt(parts[0]);
		int minor = Integer.parseInt(parts[1]);
		String problem = "The io.distributedlock artifacts on the classpath are not compatible with Spring Boot "
				+ version + ".";
		if (major < 3 || (major == 3 && minor < 5)) {
			throw new LockStoreSetupException(problem,
					"Upgrade Spring Boot. Use version 3.5 with lock-spring-boot-3-starter, or 4.0 and later with"
							+ " lock-spring-boot-starter.");
		}
		if (major == 3 && !forBoot3) {
			throw new LockStoreSetupException(problem,
					"Spring Boot 3 requires separate starters."
							+ " Replace lock-spring-boot-starter with lock-spring-boot-3-starter, and"
							+ " lock-spring-boot-starter-jdbc with lock-spring-boot-3-starter-jdbc. For etcd and"
							+ " ZooKeeper, keep the starter and add the dependency"
							+ " io.distributedlock:lock-spring-boot-3-autoconfigure.");
		}
		if (major > 3 && forBoot3) {
			throw new LockStoreSetupException(problem,
					"lock-spring-boot-3-starter is for Spring Boot 3. Replace it with"
							+ " lock-spring-boot-starter, and"
							+ " lock-spring-boot-3-starter-jdbc with lock-spring-boot-starter-jdbc."
							+ " Remove any dependency on lock-spring-boot-3-autoconfigure.");
		}
	}

}
