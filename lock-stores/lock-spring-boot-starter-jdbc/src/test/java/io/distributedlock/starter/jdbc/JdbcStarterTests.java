package io.distributedlock.starter.jdbc;

import io.distributedlock.boot.starter.StarterContractTests;

import org.junit.jupiter.api.Tag;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;

/**
 * An application with this starter and an H2 database.
 */
@SpringBootTest
@Tag("all")
class JdbcStarterTests extends StarterContractTests {

	JdbcStarterTests() {
		super("jdbc", "org.springframework.jdbc.core.JdbcTemplate");
	}

	@SpringBootConfiguration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Beans.class)
	static class Application {

	}

}
