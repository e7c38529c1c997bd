package io.distributedlock.application.examples;

import java.io.IOException;

import io.distributedlock.LockRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the manual's example that masks keys. The tag "long" also selects it on Spring
 * Boot 3.
 */
@Tag("gate")
@Tag("long")
class MaskingExampleTests {

	private static final String PAGE = "docs/reference/operations.md";

	@Test
	@Example(page = PAGE, classes = {})
	void maskingHidesOnlyAccountKeys(ExampleProject project) throws IOException {
		project.add("Masking",
				"""
						import org.springframework.boot.actuate.endpoint.*;
						import org.springframework.context.annotation.*;

						@Configuration
						public class Masking { %s }
						""".formatted(Page.read(PAGE)
					.blocks("java")
					.stream()
					.map(Page.Block::code)
					.filter((code) -> code.contains("hideAccountKeys"))
					.findFirst()
					.orElseThrow()
					.replaceAll("(?m)^import .*", "")));
		ExampleInstance instance = project.start(WebApplicationType.SERVLET,
				"--management.endpoints.web.exposure.include=locks", "--distributed-lock.command-timeout=10s");
		instance.whileHeld(LockRequest.of("account", "alice"),
				() -> instance.whileHeld(LockRequest.of("stock", "book"),
						() -> assertThat(instance.<Object>read("/actuator/locks", "$.held")).asString()
							.contains("account:", "stock:book")
							.doesNotContain("alice")));
	}

}
