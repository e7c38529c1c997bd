package io.distributedlock.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the rules of {@link DocumentedNamesTests} with small libraries.
 */
class BreakDetectionTests {

	private static final String TILL = "io.distributedlock.boot.Till";

	private static final String CHANGELOG = """
			## Unreleased

			### Breaking

			- `open` is removed. Call `start`.

			### Added

			- `start` opens a till.

			## 1.0

			### Breaking

			- `close` is removed.
			""";

	@TempDir
	private Path directory;

	@Test
	void onlyMembersThatAreShownAsCodeMustRemain() throws IOException {
		assertThat(breaks("Do not close a `Till`.\n```java\ntill.open(Till.MAX);\n```",
				"class Till { public int MAX; public Till(int id) {} public void open(int n) {} public void close() {} }",
				"class Till { public void open(long n) {} }"))
			.containsExactlyInAnyOrder(TILL + ".MAX: FIELD_REMOVED", TILL + ".open(int): METHOD_REMOVED");
	}

	@Test
	void onlyTypesThatAreShownOrReachedMustRemain() throws IOException {
		assertThat(breaks("`Till.builder().size(1)`, `Drawer`", """
				class Till {
					public static Builder builder() { return null; }
					public static class Builder { public void size(int n) {} public void color() {} }
					public static class Drawer {}
					public static class Spring { public void size() {} }
				}""", "class Till { public static Builder builder() { return null; } public static class Builder {} }"))
			.containsExactlyInAnyOrder(TILL + "$Builder.size(int): METHOD_REMOVED", TILL + "$Drawer: CLASS_REMOVED");
	}

	@Test
	void constructorReturnTypeAndSupertypeMustRemain() throws IOException {
		assertThat(breaks("`new Till(1).total()`",
				"class Till implements Cloneable { public Till(int id) {} public int total() { return 0; } }",
				"class Till { public long total() { return 0; } }"))
			.contains(TILL + "(int): CONSTRUCTOR_REMOVED", TILL + ".total(): METHOD_RETURN_TYPE_CHANGED",
					TILL + ": SUPERTYPE_REMOVED java.lang.Cloneable");
	}

	@Test
	void annotationMayGainOnlyOptionalAttributes() throws IOException {
		assertThat(breaks("`@Till(size = 1)`", "@interface Till { int size() default 0; }",
				"@interface Till { int size(); int optional() default 0; int required(); }"))
			.containsExactlyInAnyOrder(TILL + ".size(): DEFAULT_VALUE_REMOVED",
					TILL + ".required(): METHOD_ABSTRACT_ADDED_TO_CLASS");
	}

	@Test
	void packageThatWasInternalInTheReleaseMayChange() throws IOException {
		markAsInternal("before");
		assertThat(breaks("`Till.open()`", "class Till { public void open() {} }", "class Till {}")).isEmpty();
	}

	@Test
	void packageThatBecomesInternalAfterTheReleaseIsStillCompared() throws IOException {
		markAsInternal("now");
		assertThat(breaks("`Till.open()`", "class Till { public void open() {} }", "class Till {}"))
			.containsExactly(TILL + ".open(): METHOD_REMOVED");
	}

	@Test
	void onlyStringsThatAreShownAreListed() throws Exception {
		Build build = compile("now", """
				class Till {
					Object logger = System.getLogger("till");
					String[] names = { "lock.shown", "lock.hidden", "TILL_SHOWN", "TILL_HIDDEN" };
				}""");
		Files.writeString(Files.createDirectory(build.modules().get(0).resolve("META-INF"))
			.resolve("spring-configuration-metadata.json"), """
					{ "properties": [ { "name": "till.max-size", "type": "java.lang.Long" },
						{ "name": "till.color", "type": "java.lang.String" } ] }""");
		UserDocs docs = new UserDocs("`till.max-size` `lock.shown` `lock.absent` `TILL_SHOWN` "
				+ "`logging.level.io.distributedlock.boot` `logging.level.io.distributedlock.absent`");
		assertThat(DocumentedStrings.of(docs, build)).containsExactlyInAnyOrder("metric or key lock.shown",
				"code TILL_SHOWN", "logger io.distributedlock.boot", "property till.max-size (java.lang.Long)");
	}

	@Test
	void onlyTheListedBreakIsAccepted() {
		assertThat(new AcceptedBreaks("# A comment\n\nopen | `open` is removed.", CHANGELOG)
			.problems(List.of("open", "opened"))).containsExactly("opened");
	}

	@Test
	void acceptedBreakNeedsAnUnreleasedBreakingEntry() {
		for (String line : List.of("open", "open | ", "open | `start` opens", "open | `close` is removed.")) {
			assertThat(new AcceptedBreaks(line, CHANGELOG).problems(List.of("open"))).singleElement()
				.asString()
				.startsWith("No entry");
		}
	}

	@Test
	void lineWithoutABreakIsRejected() {
		assertThat(new AcceptedBreaks("open | `open` is removed.", CHANGELOG).problems(List.of())).singleElement()
			.asString()
			.startsWith("Remove this line");
	}

	private List<String> breaks(String markdown, String before, String now) throws IOException {
		return new DocumentedTypes(new UserDocs(markdown), compile("before", before), compile("now", now),
				this.directory)
			.breaks();
	}

	private void markAsInternal(String version) throws IOException {
		Files.writeString(sources(version).resolve("package-info.java"), "/** Internal: not for applications. */");
	}

	private Path sources(String version) throws IOException {
		return Files
			.createDirectories(this.directory.resolve(version).resolve("src/main/java/io/distributedlock/boot"));
	}

	private Build compile(String version, String source) throws IOException {
		Path classes = Files.createDirectories(this.directory.resolve(version).resolve("target/classes"));
		Path file = Files.writeString(sources(version).resolve("Till.java"),
				"package io.distributedlock.boot; public " + source);
		assertThat(ToolProvider.findFirst("javac")
			.orElseThrow()
			.run(System.out, System.err, "-proc:none", "--release", "17", "-cp", classes.toString(), "-d",
					classes.toString(), file.toString()))
			.isZero();
		return new Build(List.of(classes), List.of(classes));
	}

}
