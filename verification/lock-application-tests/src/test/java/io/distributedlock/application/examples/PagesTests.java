package io.distributedlock.application.examples;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.application.examples.Page.Block;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Checks that every example has a test, and that translations match their originals.
 */
@Tag("gate")
class PagesTests {

	private static final List<Class<?>> EXAMPLE_TESTS = List.of(ReadmeTests.class, GettingStartedTests.class,
			RecipesTests.class, CoordinationRecipesTests.class, LeaderRecipesTests.class, MigrationTests.class,
			OperatorRecipesTests.class, RequestRecipesTests.class, GuideTests.class, MigrationFailureTests.class,
			ApiTests.class);

	private static final Pattern MAVEN_DEPENDENCY = Pattern
		.compile("<groupId>io\\.distributedlock</groupId>\\s*<artifactId>(.+)</artifactId>\\s*<version>(.+)</version>");

	private static final Pattern GRADLE_DEPENDENCY = Pattern.compile("'io\\.distributedlock:(.+):(.+)'");

	@ParameterizedTest
	@ValueSource(strings = { Page.GETTING_STARTED, Page.RECIPES, Page.MIGRATION, Page.ROLLING_MIGRATION, Page.API })
	void everyJavaBlockHasTest(String path) {
		List<String> tested = EXAMPLE_TESTS.stream()
			.flatMap((type) -> Arrays.stream(type.getDeclaredMethods()))
			.filter((method) -> method.isAnnotationPresent(Test.class))
			.map((method) -> method.getAnnotation(Example.class))
			.filter(Objects::nonNull)
			.filter((example) -> example.page().equals(path))
			.flatMap((example) -> Arrays.stream(example.classes()))
			.distinct()
			.toList();
		assertThat(Page.read(path).blocks("java")).extracting(Block::className)
			.as("Each Java block of %s needs a test method with @Example", path)
			.containsExactlyInAnyOrderElementsOf(tested);
	}

	@Test
	void rejectsIndentedJavaFragment() {
		Page page = new Page("- An item\n\n  ```java\n  shop.buy();\n  ```\n");
		assertThatIllegalStateException().isThrownBy(() -> page.blocks("java").get(0).className())
			.withMessageContaining("complete class");
	}

	/**
	 * The blocks are identical, so the tests of the original also cover the translation.
	 */
	@ParameterizedTest
	@ValueSource(strings = { Page.README, Page.GETTING_STARTED })
	void translationHasSameCodeLinksAndNumbers(String path) {
		Page english = Page.read(path);
		Page chinese = Page.read(path.replace(".md", ".zh-CN.md"));
		assertThat(code(chinese)).isEqualTo(code(english));
		assertThat(chinese.links()).isEqualTo(english.links());
		assertThat(chinese.numbers()).isEqualTo(english.numbers());
	}

	@ParameterizedTest
	@ValueSource(strings = { Page.README, Page.GETTING_STARTED, Page.RECIPES })
	void dependenciesExistInThisVersion(String path) {
		String code = String.join("\n", code(Page.read(path)));
		List<MatchResult> dependencies = Stream.of(MAVEN_DEPENDENCY, GRADLE_DEPENDENCY)
			.flatMap((pattern) -> pattern.matcher(code).results())
			.toList();
		assertThat(dependencies).isNotEmpty()
			.allSatisfy((dependency) -> assertThat(Page.REPOSITORY.resolve(dependency.group(1)).resolve("pom.xml"))
				.content()
				.contains("<artifactId>" + dependency.group(1) + "</artifactId>",
						"<version>" + dependency.group(2) + "</version>"));
	}

	private static List<String> code(Page page) {
		return page.blocks().stream().map((block) -> block.language() + "\n" + block.code()).toList();
	}

}
