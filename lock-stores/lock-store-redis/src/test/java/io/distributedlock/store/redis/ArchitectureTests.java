package io.distributedlock.store.redis;

import java.util.List;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClasses;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.store.redis.startup.Transports;
import io.distributedlock.testsupport.StoreArchitecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

@Tag("gate")
class ArchitectureTests extends StoreArchitecture {

	private static final String ROOT = "io.distributedlock.store.redis";

	/** Each may know those before it. */
	private static final List<String> UPWARDS = Stream
		.of(".protocol", ".client", ".sentinel", ".replica", ".primary", ".dispatch", ".recovery", ".operation",
				".startup", ".redlock", "")
		.map(ROOT::concat)
		.toList();

	private static final JavaClasses MAIN = importMain(ROOT);

	ArchitectureTests() {
		super(MAIN, RedisLockStore.class, RedlockLockStore.class);
	}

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
	void clientsAreNeededOnlyWhereTheyAreSpokenTo() {
		noClasses().that()
			.haveNameNotMatching(".*\\.(Lettuce|Jedis)(Client|Transport|Subscription|Listening"
					+ "|ClusterCalls|ClusterConnections|Credentials|SilenceGuard|ReplicaCalls|ReplicaConnections)(\\$.*)?")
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
	void nothingDependsOnTheTimeOfDayOfThisHost() {
		NO_WALL_CLOCK.check(MAIN);
	}

}
