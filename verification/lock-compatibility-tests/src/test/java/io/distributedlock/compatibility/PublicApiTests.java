package io.distributedlock.compatibility;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

import javassist.bytecode.AccessFlag;
import javassist.bytecode.ClassFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The public types outside internal packages are those that the manual shows.
 */
class PublicApiTests {

	private static final Path REPOSITORY = Path.of("../..");

	private static final Pattern IMPORT = Pattern.compile("import (io\\.distributedlock\\.[\\w.]+);");

	private static final Pattern TYPE = Pattern.compile("`([A-Z]\\w+)`");

	private static final Set<String> types = new TreeSet<>();

	@BeforeAll
	static void findPublicTypes() throws IOException {
		Build build = Release.now();
		Set<String> internal = build.internalPackages();
		Set<String> hidden = new HashSet<>();
		for (Path file : build.classFiles().values()) {
			try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)))) {
				ClassFile type = new ClassFile(in);
				boolean visible = AccessFlag.isPublic(type.getAccessFlags())
						&& !internal.contains(ClassUtils.getPackageName(type.getName()));
				(visible ? types : hidden).add(type.getName());
			}
		}
		types.removeIf((type) -> hidden.stream().anyMatch((outer) -> type.startsWith(outer + "$")));
	}

	@Test
	void manualNamesEachPublicType() throws IOException {
		UserDocs docs = UserDocs.of(REPOSITORY);
		assertThat(types).filteredOn((type) -> !type.startsWith("io.distributedlock.spi."))
			.filteredOn((type) -> !type.endsWith("AutoConfiguration") && !docs.shows(outerName(type)))
			.as("Types to hide, or to describe in docs/reference/api.md")
			.isEmpty();
	}

	@Test
	void examplesImportOnlyPublicTypes() throws IOException {
		List<String> names = types.stream().map((type) -> type.replace('$', '.')).toList();
		assertThat(IMPORT.matcher(UserDocs.of(REPOSITORY).code()).results().map((found) -> found.group(1))).isNotEmpty()
			.isSubsetOf(names);
	}

	@Test
	void listOfTypesContainsOnlyPublicTypes() throws IOException {
		String page = Files.readString(REPOSITORY.resolve("docs/reference/api.md"));
		String list = page.substring(page.indexOf("## Other types"));
		assertThat(TYPE.matcher(list).results().map((found) -> found.group(1))).isNotEmpty()
			.isSubsetOf(types.stream().map(PublicApiTests::outerName).toList());
	}

	@Test
	void apiHasAtMost180Types() {
		assertThat(types).contains("io.distributedlock.LockOutcome$Granted").hasSizeLessThanOrEqualTo(180);
	}

	private static String outerName(String type) {
		return type.substring(type.lastIndexOf('.') + 1).split("\\$")[0];
	}

}
