package io.distributedlock.application;

import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Tests that a launcher reports the output of a server that does not start.
 */
@Tag("all")
class ServerStartupFailureTests {

	@Test
	void errorContainsTheOutputOfRedis() {
		assertThatRuntimeException().isThrownBy(() -> RedisServerProcess.start("--unknown-option", "1"))
			.withMessageContaining("Bad directive");
	}

	@Test
	void errorContainsTheOutputOfPostgres() {
		assertThatRuntimeException()
			.isThrownBy(() -> PostgresServer.start((builder) -> builder.setLocaleConfig("locale", "xx_XX")))
			.withMessageContaining("initdb: ")
			.withMessageContaining("xx_XX");
	}

}
