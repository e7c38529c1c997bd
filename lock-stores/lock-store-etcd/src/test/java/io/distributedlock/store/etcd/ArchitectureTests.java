package io.distributedlock.store.etcd;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.store.etcd.client.StoreLogger;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

@Tag("gate")
class ArchitectureTests {

	private static final String STORE = "io.distributedlock.store.etcd";

	private static final JavaClasses MAIN = new ClassFileImporter()
		.withImportOption(new ImportOption.DoNotIncludeTests())
		.withImportOption((location) -> !location.contains("/lock-test-support/"))
		.importPackages(STORE);

	@Test
	void onlyTheStoreIsForApplications() {
		classes().that()
			.resideInAPackage(STORE)
			.and()
			.arePublic()
			.and()
			.areTopLevelClasses()
			.should()
			.be(EtcdLockStore.class)
			.check(MAIN);
	}

	@Test
	void packagesHaveNoCycles() {
		slices().matching("io.distributedlock.store.(**)").should().beFreeOfCycles().check(MAIN);
	}

	@Test
	void packagesKnowOnlyThoseBelowThem() {
		layeredArchitecture().consideringOnlyDependenciesInLayers()
			.layer("store")
			.definedBy(STORE)
			.layer("commands")
			.definedBy(STORE + ".commands")
			.layer("attempts")
			.definedBy(STORE + ".attempts")
			.layer("signals")
			.definedBy(STORE + ".signals")
			.layer("client")
			.definedBy(STORE + ".client")
			.layer("records")
			.definedBy(STORE + ".records")
			.whereLayer("store")
			.mayNotBeAccessedByAnyLayer()
			.whereLayer("commands")
			.mayOnlyBeAccessedByLayers("store")
			.whereLayer("attempts")
			.mayOnlyBeAccessedByLayers("store", "commands")
			.whereLayer("signals")
			.mayOnlyBeAccessedByLayers("store", "commands")
			.whereLayer("client")
			.mayOnlyBeAccessedByLayers("store", "commands", "attempts", "signals")
			.check(MAIN);
	}

	@Test
	void theStoreLogsUnderTheNameOfItsClass() {
		assertThat(StoreLogger.NAME).isEqualTo(EtcdLockStore.class.getName());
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
		assertThat(MAIN).allMatch((type) -> type.getPackage().isAnnotatedWith(NullMarked.class));
	}

}
