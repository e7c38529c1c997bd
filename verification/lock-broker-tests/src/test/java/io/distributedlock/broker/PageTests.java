package io.distributedlock.broker;

import java.io.IOException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Fails if the page gains an example that this module does not run.
 */
@Tag("all")
class PageTests {

	@Test
	void everyJavaBlockHasTest() throws IOException {
		assertThat(Recipe.blocks(Recipe.page(), "java"))
			.map((code) -> code.replaceFirst("(?s).*public class (\\w+).*", "$1"))
			.containsExactly(KafkaRecipeTests.LISTENER, LeaderRecipesTests.RABBIT, LeaderRecipesTests.KAFKA);
	}

}
