package io.distributedlock.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The names in the code blocks and inline code of the user documentation.
 */
final class UserDocs {

	private static final Pattern CODE = Pattern.compile("(?s)```.*?```|`[^`]+`");

	/** Identifiers, segments of properties, and qualified names. */
	private static final Set<Pattern> NAMES = Set.of(Pattern.compile("\\w+"), Pattern.compile("\\w+(-\\w+)+"),
			Pattern.compile("\\w+(\\.\\w+)+"));

	private final String code;

	private final Set<String> names = new HashSet<>();

	UserDocs(String markdown) {
		this.code = String.join("\n", CODE.matcher(markdown).results().map((found) -> found.group()).toList());
		NAMES.forEach((name) -> name.matcher(this.code).results().forEach((found) -> this.names.add(found.group())));
	}

	static UserDocs of(Path checkout) throws IOException {
		StringBuilder markdown = new StringBuilder(Files.readString(checkout.resolve("README.md")));
		for (String directory : Set.of("docs/guide", "docs/reference")) {
			try (Stream<Path> files = Files.walk(checkout.resolve(directory))) {
				for (Path page : files.filter((file) -> file.toString().endsWith(".md")).toList()) {
					markdown.append('\n').append(Files.readString(page));
				}
			}
		}
		return new UserDocs(markdown.toString());
	}

	String code() {
		return this.code;
	}

	boolean shows(String name) {
		return this.names.contains(name);
	}

	boolean showsConstructorOf(String simpleName) {
		return Pattern.compile("extends %1$s\\b|\\b%1$s(<[^>]*>)?\\(|\\b%1$s::new".formatted(simpleName))
			.matcher(this.code)
			.find();
	}

}
