package io.distributedlock.application.examples;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Checks that the troubleshooting page quotes only messages that the library contains.
 */
@Tag("gate")
class TroubleshootingTests {

	private static final Pattern QUOTED_CELL = Pattern.compile("\\| `([^`]+)` \\|");

	private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

	@Test
	void quotedMessagesOccurInMainSources() throws IOException {
		List<String> missing = new ArrayList<>(quotedMessages());
		assertThat(missing).as("Rows of the table of error messages").isNotEmpty();
		for (Path source : mainSources()) {
			String code = CONCATENATION.matcher(Files.readString(source)).replaceAll("");
			code.lines()
				.filter((line) -> line.contains("\"") && !line.strip().startsWith("*"))
				.forEach((line) -> missing.removeIf(line::contains));
		}
		assertThat(missing).as("Messages in docs/reference/troubleshooting.md that no main source contains").isEmpty();
	}

	private static List<String> quotedMessages() throws IOException {
		return Files.readAllLines(Page.REPOSITORY.resolve("docs/reference/troubleshooting.md"))
			.stream()
			.dropWhile((line) -> !line.equals("## Error messages"))
			.dropWhile((line) -> !line.startsWith("| ---"))
			.skip(1)
			.takeWhile((line) -> line.startsWith("|"))
			.map(TroubleshootingTests::quotedMessage)
			.toList();
	}

	private static String quotedMessage(String row) {
		Matcher matcher = QUOTED_CELL.matcher(row);
		assertThat(matcher.lookingAt()).as("The first cell is a message in backticks: %s", row).isTrue();
		return matcher.group(1);
	}

	private static List<Path> mainSources() throws IOException {
		List<Path> modules = new ArrayList<>();
		for (String name : List.of("lock-core", "lock-spring", "lock-spring-boot-autoconfigure")) {
			modules.add(Page.REPOSITORY.resolve(name));
		}
		try (Stream<Path> stores = Files.list(Page.REPOSITORY.resolve("lock-stores"))) {
			stores.filter((store) -> Files.isDirectory(store.resolve("src/main/java"))).forEach(modules::add);
		}
		List<Path> sources = new ArrayList<>();
		for (Path module : modules) {
			try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
				files.filter((file) -> file.toString().endsWith(".java")).forEach(sources::add);
			}
		}
		return sources;
	}

}
