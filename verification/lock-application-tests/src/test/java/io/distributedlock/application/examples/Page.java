package io.distributedlock.application.examples;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.springframework.util.Assert;

/**
 * A Markdown page of the documentation.
 */
final class Page {

	static final Path REPOSITORY = Path.of("../..");

	static final String README = "README.md";

	static final String GETTING_STARTED = "docs/guide/getting-started.md";

	static final String API = "docs/reference/api.md";

	static final String RECIPES = "docs/reference/recipes.md";

	static final String RELEASED_RECIPES = "verification/lock-application-tests/src/test/resources/released-recipes.md";

	static final String MIGRATION = "docs/reference/migration.md";

	static final String ROLLING_MIGRATION = "docs/reference/rolling-migration.md";

	private static final Pattern HEADING_OR_BLOCK = Pattern
		.compile("(?ms)^## (?<heading>[^\\n]+)|^ *```(?<language>\\w*)[^\\n]*\\n(?<code>.*?)^ *```$");

	private static final Pattern LINK = Pattern.compile("\\]\\(([^)]+)\\)|<(https?://[^>]+)>");

	private static final Pattern NUMBER = Pattern.compile("\\d+(?:[.,]\\d+)*");

	private final String text;

	Page(String text) {
		this.text = text.replace("\r\n", "\n");
	}

	static Page read(String path) {
		try {
			return new Page(Files.readString(REPOSITORY.resolve(path)));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	List<Block> blocks() {
		List<Block> blocks = new ArrayList<>();
		String section = "";
		Matcher matcher = HEADING_OR_BLOCK.matcher(this.text);
		while (matcher.find()) {
			if (matcher.group("heading") != null) {
				section = matcher.group("heading");
			}
			else {
				blocks.add(new Block(section, matcher.group("language"), matcher.group("code")));
			}
		}
		return blocks;
	}

	List<Block> blocks(String language) {
		return blocks().stream().filter((block) -> block.language().equalsIgnoreCase(language)).toList();
	}

	/**
	 * Returns the link targets. A link to a translation counts as a link to the original.
	 */
	List<String> links() {
		return LINK.matcher(this.text)
			.results()
			.map((link) -> (link.group(1) != null) ? link.group(1) : link.group(2))
			.map((target) -> target.replace(".zh-CN.md", ".md"))
			.sorted()
			.toList();
	}

	/**
	 * Returns the cells of each row of the table with the given first header.
	 */
	List<List<String>> table(String firstHeader) {
		return this.text.lines()
			.dropWhile((line) -> !line.startsWith("| " + firstHeader + " |"))
			.takeWhile((line) -> line.startsWith("|"))
			.skip(2)
			.map((line) -> List.of(line.substring(1).strip().split("\\s*\\|\\s*")))
			.toList();
	}

	List<String> numbers() {
		return NUMBER.matcher(this.text).results().map(MatchResult::group).sorted().toList();
	}

	/**
	 * A fenced code block and the second-level heading above it.
	 */
	record Block(String section, String language, String code) {

		private static final Pattern TYPE = Pattern
			.compile("(?m)^(?:public )?(?:final )?(?:class|@?interface|record|enum) (\\w+)");

		String className() {
			Matcher matcher = TYPE.matcher(this.code);
			Assert.state(matcher.find(), () -> "A Java example must be a complete class:\n" + this.code);
			return matcher.group(1);
		}

	}

}
