package io.distributedlock.boot3;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.AccessTarget.FieldAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.SpringBootVersion;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The classes that were compiled for Spring Boot 4 find all that they use on Spring Boot
 * 3.5.0. A method that is missing there would be an error in the middle of somebody's
 * work.
 */
@Tag("gate")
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
			"io.distributedlock.boot.autoconfigure.redis.RedisCacheWrites", "io.distributedlock.spring.integration.");

	private static final JavaClass OBJECT = new ClassFileImporter().importClass(Object.class);

	@Test
	void everyMemberThatTheyUseIsThere() throws IOException {
		assertThat(SpringBootVersion.getVersion()).isEqualTo("3.5.0");
		JavaClasses classes = new ClassFileImporter()
			.withImportOption(
					(location) -> !location.contains("/lock-test-support/") && !location.contains("/test-classes/"))
			.importPackages("io.distributedlock");
		assertThat(classes).hasSizeGreaterThan(400)
			.extracting(JavaClass::getName)
			.contains("io.distributedlock.spring.aop.DistributedLockInterceptor",
					"io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration",
					"io.distributedlock.boot3.autoconfigure.LockHealthIndicator");
		Set<String> missing = new TreeSet<>();
		for (JavaClass type : classes) {
			if (ONLY_ON_SPRING_BOOT_4.stream().noneMatch(type.getName()::startsWith)) {
				missingReferences(type)
					.forEach((name) -> missing.add(type.getName().replaceAll(".*\\.", "") + " uses " + name));
			}
		}
		assertThat(missing).containsExactlyInAnyOrderElementsOf(
				new ClassPathResource("guarded-references.txt").getContentAsString(StandardCharsets.UTF_8)
					.lines()
					.filter((line) -> !line.isBlank() && !line.startsWith("#"))
					.toList());
	}

	/**
	 * Includes annotations and their attributes, because the JVM silently ignores those
	 * that are missing. A missing condition would always match.
	 */
	private static Stream<String> missingReferences(JavaClass type) {
		Stream<String> types = type.getDirectDependenciesFromSelf()
			.stream()
			.map((dependency) -> dependency.getTargetClass().getBaseComponentType().getName())
			.filter((name) -> !exists(name));
		Stream<String> members = type.getAccessesFromSelf()
			.stream()
			.map(JavaAccess::getTarget)
			.filter((target) -> exists(target.getOwner().getName()) && !isThere(target))
			.map(AccessTarget::getFullName);
		Stream<String> attributes = Stream
			.concat(type.getAnnotations().stream(),
					type.getMembers().stream().flatMap((member) -> member.getAnnotations().stream()))
			.flatMap((annotation) -> annotation.getProperties()
				.keySet()
				.stream()
				.filter((name) -> annotation.getRawType().tryGetMethod(name).isEmpty())
				.map((name) -> annotation.getRawType().getName() + "." + name));
		return Stream.of(types, members, attributes).flatMap(Function.identity());
	}

	private static boolean exists(String type) {
		return ClassUtils.resolvePrimitiveClassName(type) != null || type.startsWith("[")
				|| new ClassPathResource(type.replace('.', '/') + ".class").exists();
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
		// The compiler names the interface in a call of a method that Object declares.
		return owner.getAllMethods().stream().anyMatch((found) -> isSame(found, called))
				|| OBJECT.getMethods().stream().anyMatch((found) -> isSame(found, called))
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
