package io.distributedlock.testsupport;

import java.time.Clock;
import java.time.Instant;
import java.util.Date;

import com.tngtech.archunit.core.domain.JavaClass.Predicates;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.conditions.ArchConditions;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The architecture rules that the stores share.
 */
public abstract class StoreArchitecture {

	/** Applies to all stores except etcd, which records when a caller began to wait. */
	protected static final ArchRule NO_WALL_CLOCK = ArchRuleDefinition.noClasses()
		.should()
		.callMethod(System.class, "currentTimeMillis")
		.orShould()
		.callMethod(Instant.class, "now")
		.orShould()
		.callMethod(Clock.class, "systemUTC")
		.orShould()
		.callConstructor(Date.class);

	private final JavaClasses main;

	private final Class<?>[] stores;

	protected StoreArchitecture(JavaClasses main, Class<?>... stores) {
		this.main = main;
		this.stores = stores.clone();
	}

	protected static JavaClasses importMain(String root) {
		return new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
			.withImportOption((location) -> !location.contains("/lock-test-support/"))
			.importPackages(root);
	}

	@Test
	protected void onlyStoresArePublicInTheRootPackage() {
		ArchRuleDefinition.classes()
			.that()
			.resideInAPackage(this.stores[0].getPackageName())
			.and()
			.arePublic()
			.and()
			.areTopLevelClasses()
			.should(ArchConditions.be(Predicates.belongToAnyOf(this.stores)))
			.check(this.main);
	}

	@Test
	protected void packagesHaveNoCycles() {
		SlicesRuleDefinition.slices()
			.matching("io.distributedlock.store.(**)")
			.should()
			.beFreeOfCycles()
			.check(this.main);
	}

	@Test
	protected void packagesAreNullMarked() {
		assertThat(this.main).isNotEmpty().allMatch((type) -> type.getPackage().isAnnotatedWith(NullMarked.class));
	}

	@Test
	protected void storeDependsNeitherOnSpringBootNorOnTheEngine() {
		assertIndependentOf("org.springframework.boot..", "io.distributedlock.engine..");
	}

	protected final void assertIndependentOf(String... packages) {
		ArchRuleDefinition.noClasses().should().dependOnClassesThat().resideInAnyPackage(packages).check(this.main);
	}

}
