package io.distributedlock.store.etcd;

import com.tngtech.archunit.core.domain.JavaClasses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.store.etcd.client.StoreLogger;
import io.distributedlock.testsupport.StoreArchitecture;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static org.assertj.core.api.Assertions.assertThat;

@Tag("gate")
class ArchitectureTests extends StoreArchitecture {

	private static final String STORE = "io.distributedlock.store.etcd";

	private static final JavaClasses MAIN = importMain(STORE);

	ArchitectureTests() {
		super(MAIN, EtcdLockStore.class);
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
	void storeKnowsNothingOfSpring() {
		assertIndependentOf("org.springframework..");
	}

}
