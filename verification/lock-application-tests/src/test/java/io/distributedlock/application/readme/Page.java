package io.distributedlock.application.readme;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A page in Markdown.
 */
final class Page {

	private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*)\\n(.*?)^```$");

	private static final Pattern LINK = Pattern.compile("\\]\\(([^)]+)\\)|<(https?://[^>]+)>");

	private static final Pattern NUMBER = Pattern.compile("\\d+(?:[.,]\\d+)*");

	private final String text;

	private Page(String text) {
		this.text = text;
	}

	static Page read(String name) {
		try {
			return new Page(Files.readString(Path.of("../..", name)));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Returns what stands between fences, all of it.
	 */
	List<String> examples() {
		return BLOCK.matcher(this.text).results().map(MatchResult::group).toList();
	}

	/**
	 * Returns the first example in a language.
	 */
	String example(String language) {
		return BLOCK.matcher(this.text)
			.results()
			.filter((block) -> block.group(1).equals(language))
			.map((block) -> block.group(2))
			.findFirst()
			.orElseThrow();
	}

	/**
	 * Returns where the links of the page lead, but for those to itself in another
	 * language.
	 */
	List<String> links() {
		return LINK.matcher(this.text)
			.results()
			.map((link) -> (link.group(1) != null) ? link.group(1) : link.group(2))
			.filter((target) -> !target.startsWith("README"))
			.sorted()
			.toList();
	}

	/**
	 * Returns all numbers of the page.
	 */
	List<String> numbers() {
		return NUMBER.matcher(this.text).results().map(MatchResult::group).sorted().toList();
	}

}
