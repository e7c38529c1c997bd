package io.distributedlock.boot3;

import io.distributedlock.boot.autoconfigure.engine.KnownStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What is advised on Spring Boot 3 when a store is not there.
 */
@Tag("all")
class MissingStoreTests {

	@ParameterizedTest
	@CsvSource({ "redis, lock-spring-boot-3-starter", "redlock, lock-spring-boot-3-starter",
			"jdbc, lock-spring-boot-3-starter-jdbc" })
	void theStarterToAddIsOneThatWillNotBeRefused(String store, String starter) {
		assertThat(KnownStore.needs(store).orElseThrow()).contains("io.distributedlock:" + starter + ",");
	}

}
