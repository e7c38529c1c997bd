package io.distributedlock.store.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares text with the files in {@code src/test/resources/recorded}.
 */
final class Recordings {

	/** Whether the files are rewritten before the comparison. */
	static final boolean UPDATE = Boolean.getBoolean("lock.test.record");

	private Recordings() {
	}

	static void assertMatches(String name, String actual) {
		Path file = Path.of("src/test/resources/recorded", name + ".txt");
		try {
			if (UPDATE) {
				Files.createDirectories(file.getParent());
				Files.writeString(file, actual);
			}
			assertThat(actual.lines().toList())
				.as("%s (if the change is intended, run with -Dlock.test.record=true)", file)
				.containsExactlyElementsOf(Files.readAllLines(file));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
