package io.distributedlock.application.examples;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the example of the README.
 */
@Tag("gate")
class ReadmeTests {

	@Test
	@Example(page = Page.README, classes = "Shop")
	void shopDoesNotOversell(ExampleProject project) {
		project.database().execute("CREATE TABLE product AS SELECT 'book' AS id, 20 AS stock");
		ExampleInstance instance = project.start(WebApplicationType.NONE);
		List<Object> sold = Callers.run(60, (index) -> instance.call("Shop", "buy", "book"));
		assertThat(sold).filteredOn(Boolean.TRUE::equals).hasSize(20);
		assertThat(project.database().queryForObject("SELECT stock FROM product", Integer.class)).isZero();
	}

}
