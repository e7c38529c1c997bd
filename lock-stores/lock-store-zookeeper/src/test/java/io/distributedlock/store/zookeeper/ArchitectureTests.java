package io.distributedlock.store.zookeeper;

import java.time.Clock;
import java.time.Instant;
import java.util.Date;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

@Tag("gate")
class ArchitectureTests {

	private static final JavaClasses MAIN = new ClassFileImporter()
		.withImportOption(new ImportOption.DoNotIncludeTests())
		.withImportOption((location) -> !location.contains("/lock-test-support/"))
		.importPackages("io.distributedlock.store.zookeeper");

	@Test
	void onlyTheStoreIsForApplications() {
		classes().that()
			.resideInAPackage(ZooKeeperLockStore.class.getPackageName())
			.and()
			.arePublic()
			.and()
			.areTopLevelClasses()
			.should()
			.be(ZooKeeperLockStore.class)
			.check(MAIN);
	}

	@Test
	void packagesKnowNoneThatKnowsThem() {
		slices().matching("io.distributedlock.store.(**)").should().beFreeOfCycles().check(MAIN);
	}

	@Test
	void commandsAreMadeOfStepsForKeysAndThoseOfSessions() {
		layeredArchitecture().consideringOnlyDependenciesInLayers()
			.layer("store")
			.definedBy("io.distributedlock.store.zookeeper")
			.layer("command")
			.definedBy("io.distributedlock.store.zookeeper.command")
			.layer("key")
			.definedBy("io.distributedlock.store.zookeeper.key")
			.layer("session")
			.definedBy("io.distributedlock.store.zookeeper.session")
			.layer("node")
			.definedBy("io.distributedlock.store.zookeeper.node")
			.whereLayer("store")
			.mayNotBeAccessedByAnyLayer()
			.whereLayer("command")
			.mayOnlyBeAccessedByLayers("store")
			.whereLayer("key")
			.mayOnlyBeAccessedByLayers("store", "command")
			.whereLayer("session")
			.mayOnlyBeAccessedByLayers("store", "command", "key")
			.check(MAIN);
	}

	@Test
	void storeKnowsNothingOfSpringNorOfTheEngine() {
		noClasses().should()
			.dependOnClassesThat()
			.resideInAnyPackage("org.springframework..", "io.distributedlock.engine..")
			.check(MAIN);
	}

	@Test
	void packagesAreNullMarked() {
		assertThat(MAIN).allSatisfy((type) -> assertThat(type.getPackage().isAnnotatedWith(NullMarked.class)).isTrue());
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
