package io.distributedlock.boot3;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.FieldAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

import org.springframework.boot.SpringBootVersion;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The classes that were compiled for Spring Boot 4 find all that they use on Spring Boot
 * 3. A method that is missing there would be an error in the middle of somebody's work.
 */
class SharedClassesTests {

	/**
	 * Their conditions keep them out; lock-spring-boot-3-autoconfigure has their like.
	 */
	private static final List<String> ONLY_ON_SPRING_BOOT_4 = List.of(
			"io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration$Meters",
			"io.distributedlock.boot.autoconfigure.cache.LockedCacheMeterBinderProvider",
			"io.distributedlock.boot.autoconfigure.health.LockHealthContributorAutoConfiguration",
			"io.distributedlock.boot.autoconfigure.health.LockHealthIndicator",
			"io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration",
			"io.distributedlock.spring.integration.");

	/** Newer libraries have it, and whoever calls it goes on without. */
	private static final Set<String> NEED_NOT_BE_THERE = Set.of(
			"io.distributedlock.store.redis.client.JedisClient uses org.springframework.data.redis.connection.jedis"
					+ ".JedisConnectionFactory.setUseUnifiedJedis(boolean)",
			"io.distributedlock.store.redis.client.JedisCallerConnections$SharedClient uses redis.clients.jedis.RedisClient"
					+ ".getPool()",
			"io.distributedlock.store.redis.replica.JedisReplicaConnections$Newer uses redis.clients.jedis.RedisClusterClient"
					+ ".getClusterNodes()",
			"io.distributedlock.store.redis.replica.JedisReplicaConnections$Newer uses redis.clients.jedis.RedisClusterClient"
					+ ".getConnectionFromSlot(int)");

	@Test
	void everyMemberThatTheyUseIsThere() {
		assertThat(SpringBootVersion.getVersion()).startsWith("3.5.");
		JavaClasses classes = new ClassFileImporter()
			.withImportOption((location) -> !location.contains("/lock-test-support/"))
			.importPackages("io.distributedlock");
		assertThat(classes).hasSizeGreaterThan(400)
			.extracting(JavaClass::getName)
			.contains("io.distributedlock.spring.DistributedLockInterceptor",
					"io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration");
		Set<String> missing = new TreeSet<>();
		for (JavaClass type : classes) {
			if (ONLY_ON_SPRING_BOOT_4.stream().noneMatch(type.getName()::startsWith)) {
				type.getAllRawInterfaces()
					.stream()
					.filter((parent) -> !parent.isFullyImported())
					.forEach((parent) -> missing.add(type.getName() + " implements " + parent.getName()));
				type.getAccessesFromSelf()
					.stream()
					.filter((access) -> !isThere(access.getTarget()))
					.forEach((access) -> missing.add(text(access)));
			}
		}
		missing.removeAll(NEED_NOT_BE_THERE);
		assertThat(missing).isEmpty();
	}

	private static String text(JavaAccess<?> access) {
		return access.getOriginOwner().getName() + " uses " + access.getTarget().getFullName();
	}

	/** Java looks for the type that a method returns as well. */
	private static boolean isThere(AccessTarget target) {
		JavaClass owner = target.getOwner();
		if (owner.isArray() || owner.getPackageName().startsWith("java.")) {
			return true;
		}
		if (target instanceof FieldAccessTarget field) {
			return owner.getAllFields()
				.stream()
				.anyMatch((found) -> found.getName().equals(field.getName())
						&& found.getRawType().getName().equals(field.getRawType().getName()));
		}
		CodeUnitAccessTarget called = (CodeUnitAccessTarget) target;
		return owner.getAllMethods().stream().anyMatch((found) -> isSame(found, called))
				|| owner.getConstructors().stream().anyMatch((found) -> isSame(found, called));
	}

	private static boolean isSame(JavaCodeUnit found, CodeUnitAccessTarget called) {
		return found.getName().equals(called.getName())
				&& names(found.getRawParameterTypes()).equals(names(called.getRawParameterTypes()))
				&& found.getRawReturnType().getName().equals(called.getRawReturnType().getName());
	}

	private static List<String> names(List<JavaClass> types) {
		return types.stream().map(JavaClass::getName).toList();
	}

}
