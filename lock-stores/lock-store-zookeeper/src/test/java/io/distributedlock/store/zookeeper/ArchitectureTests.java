package io.distributedlock.store.zookeeper;

import com.tngtech.archunit.core.domain.JavaClasses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.testsupport.StoreArchitecture;

import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

@Tag("gate")
class ArchitectureTests extends StoreArchitecture {

	private static final JavaClasses MAIN = importMain("io.distributedlock.store.zookeeper");

	ArchitectureTests() {
		super(MAIN, ZooKeeperLockStore.class);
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
	void storeKnowsNothingOfSpring() {
		assertIndependentOf("org.springframework..");
	}

	@Test
	void nothingDependsOnTheTimeOfDayOfThisHost() {
		NO_WALL_CLOCK.check(MAIN);
	}

}
