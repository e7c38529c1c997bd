package io.distributedlock.spring;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.KeyChecks;
import io.distributedlock.spring.expression.AnnotationProblem;
import io.distributedlock.spring.lint.KeyNotes;
import io.distributedlock.spring.method.LockOperation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.core.io.ClassPathResource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests that the rules for keys accept the annotations of typical applications, which
 * {@code public-annotations.txt} lists.
 */
class PublicAnnotationsTests {

	private static final List<String> ATTRIBUTES = List.of("name", "key", "keepFor");

	private final KeyShapes shapes = new KeyShapes();

	static Stream<String> rows() throws IOException {
		return new ClassPathResource("public-annotations.txt", PublicAnnotationsTests.class)
			.getContentAsString(StandardCharsets.UTF_8)
			.lines()
			.filter((line) -> !line.isBlank() && !line.startsWith("#"));
	}

	@ParameterizedTest
	@MethodSource("rows")
	void onlyMistakesAndAmbiguousKeysAreRejected(String row) {
		String[] cells = row.split(" \\| ", 2);
		List<String> remedies = remedies(cells[1]);
		if (cells[0].equals("starts")) {
			assertThat(remedies).as(row).isEmpty();
		}
		else {
			assertThat(remedies).as(row).hasSize(1);
			assertThat(remedies.get(0).contains(" keep the current")).as(row).isEqualTo(cells[0].equals("ambiguous"));
		}
	}

	private List<String> remedies(String methods) {
		try {
			List<LockOperation> operations = Stream.of(methods.split(" && ")).map(this::parse).toList();
			return Stream
				.concat(operations.stream()
					.flatMap((each) -> KeyNotes.of(each).warnings().stream())
					.map(AnnotationProblem::action), new KeyChecks().compare(operations).stream().map(Finding::action))
				.toList();
		}
		catch (InvalidDistributedLockException ex) {
			return List.of(ex.action());
		}
	}

	private LockOperation parse(String method) {
		String[] cells = method.split(" \\| ");
		Map<String, Object> attributes = new HashMap<>();
		for (int i = 0; i < ATTRIBUTES.size(); i++) {
			String name = ATTRIBUTES.get(i);
			String value = cells[i + 1];
			if (!value.equals("-")) {
				attributes.put(name, name.equals("key") ? value.split(" ;; ") : value);
			}
		}
		return this.shapes.parse(cells[0], attributes);
	}

}
