package io.distributedlock.compatibility;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A program that follows the user documentation of the release finds the names that it
 * uses in this version.
 */
class DocumentedNamesTests {

	@Test
	void documentedNamesExistWithCompatibleSignatures(@TempDir Path directory) throws Exception {
		Release release = Release.get();
		UserDocs docs = UserDocs.of(release.checkout());
		DocumentedTypes types = new DocumentedTypes(docs, release.before(), Release.now(), directory);
		Set<String> strings = DocumentedStrings.of(docs, release.before());
		List<String> names = Stream.concat(types.names().stream(), strings.stream()).toList();
		Files.write(Path.of("target/documented-names.txt"), names);
		// An extraction that misses a kind of name would accept each of its breaks.
		assertThat(names).contains("io.distributedlock.spring.DistributedLock",
				"io.distributedlock.spring.integration6.DistributedLockRegistry",
				"property distributed-lock.wait-time (java.time.Duration)",
				"property distributed-lock.locks.*.needs.critical (java.lang.Boolean)",
				"property distributed-lock.events.publish=when-listened", "metric or key lock.held.longest",
				"span or attribute lock.hold", "code HOLDER_HANGS",
				"logger io.distributedlock.boot.autoconfigure.logging");

		List<String> breaks = new ArrayList<>(strings);
		breaks.removeAll(DocumentedStrings.of(docs, Release.now()));
		breaks.addAll(types.breaks());
		AcceptedBreaks accepted = new AcceptedBreaks(Files.readString(Path.of("accepted-breaks.txt")),
				Files.readString(Path.of("../../CHANGELOG.md")));
		assertThat(accepted.problems(breaks))
			.withFailMessage(() -> "Restore these documented names, or list them in accepted-breaks.txt:\n"
					+ String.join("\n", accepted.problems(breaks)))
			.isEmpty();
	}

}
