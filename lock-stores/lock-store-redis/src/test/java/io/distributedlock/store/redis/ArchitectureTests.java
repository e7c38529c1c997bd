package io.distributedlock.store.redis;

import java.time.Clock;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.distributedlock.store.redis.startup.Transports;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

@Tag("gate")
class ArchitectureTests {

	private static final String ROOT = "io.distributedlock.store.redis";

	/** Each may know those before it. */
	private static final List<String> UPWARDS = Stream
		.of(".protocol", ".client", ".sentinel", ".replica", ".dispatch", ".operation", ".startup", ".redlock", "")
		.map(ROOT::concat)
		.toList();

	private static final JavaClasses MAIN = new ClassFileImporter()
		.withImportOption(new ImportOption.DoNotIncludeTests())
		.withImportOption((location) -> !location.contains("/lock-test-support/"))
		.importPackages(ROOT);

	@Test
	void nothingIsBesideTheStores() {
		classes().that()
			.resideInAPackage(ROOT)
			.and()
			.areTopLevelClasses()
			.and()
			.doNotHaveSimpleName("package-info")
			.should()
			.be(RedisLockStore.class)
			.orShould()
			.be(RedlockLockStore.class)
			.check(MAIN);
	}

	@Test
	void packagesHaveNoCycles() {
		slices().matching(ROOT + ".(*)..").should().beFreeOfCycles().check(MAIN);
	}

	@Test
	void packagesKnowOnlyThoseBelowThem() {
		for (int i = 0; i < UPWARDS.size() - 1; i++) {
			String[] above = UPWARDS.subList(i + 1, UPWARDS.size()).toArray(String[]::new);
			noClasses().that()
				.resideInAPackage(UPWARDS.get(i))
				.should()
				.dependOnClassesThat()
				.resideInAnyPackage(above)
				.check(MAIN);
		}
	}

	@Test
	void storeKnowsNothingOfSpringBootNorOfTheEngine() {
		noClasses().should()
			.dependOnClassesThat()
			.resideInAnyPackage("org.springframework.boot..", "io.distributedlock.engine..")
			.check(MAIN);
	}

	@Test
	void clientsAreNeededOnlyWhereTheyAreSpokenTo() {
		noClasses().that()
			.haveNameNotMatching(".*\\.(Lettuce|Jedis)(Client|Transport|Subscription|Listening"
					+ "|ClusterConnections|Credentials|SilenceGuard|ReplicaCalls|ReplicaConnections)(\\$.*)?")
			.and()
			.haveNameNotMatching(
					".*\\.(Lettuce|Jedis)(Sentinel|Resolver|ScriptCommand|CallerConnections|ReplayGuard)(\\$.*)?")
			.and()
			.doNotHaveFullyQualifiedName(Transports.class.getName() + "$Lettuce")
			.should()
			.dependOnClassesThat()
			.resideInAnyPackage("io.lettuce..", "redis.clients..", "org.springframework.data.redis.connection.lettuce",
					"org.springframework.data.redis.connection.jedis", "org.apache.commons.pool2..")
			.check(MAIN);
	}

	@Test
	void packagesAreNullMarked() {
		assertThat(MAIN).allSatisfy(
				(type) -> assertThat(type.reflect().getPackage().isAnnotationPresent(NullMarked.class)).isTrue());
	}

	@Test
	void nothingDependsOnTheTimeOfDayOfThisHost() {
		noClasses().should()
			.callMethod(System.class, "currentTimeMillis")
			.orShould()
			.callMethod(Instant.class, "now")
			.orShould()
			.callMethod(Clock.class, "systemUTC")
			.orShould()
			.callConstructor(Date.class)
			.check(MAIN);
	}

}
