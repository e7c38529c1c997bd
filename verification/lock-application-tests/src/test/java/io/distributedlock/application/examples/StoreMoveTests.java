package io.distributedlock.application.examples;

import java.io.IOException;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

import io.distributedlock.DetachedLocks;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.application.Servers;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Follows the manual's procedure for moving locks, to a store that issues lower tokens.
 */
@NullMarked
@Tag("all")
class StoreMoveTests {

	private static final String STORES = "docs/reference/stores.md";

	private static final String FENCING = "docs/guide/transactions-and-fencing.md";

	private static final String OLD_STORE = "redis";

	private static final String NEW_STORE = "jdbc";

	private static final LocalDate MONDAY = LocalDate.of(2026, 1, 5);

	private static final LocalDate TUESDAY = MONDAY.plusDays(1);

	private static final LockRequest SEAT = LockRequest.of("seat", "A1").withTtl(Duration.ofSeconds(6));

	private static final String SERVICE = """
			import java.time.LocalDate;
			import io.distributedlock.*;
			import io.distributedlock.spring.*;
			import org.springframework.transaction.annotation.Transactional;

			@org.springframework.stereotype.Service
			@org.springframework.context.annotation.Profile("%1$s")
			public class %1$s {
				@org.springframework.beans.factory.annotation.Autowired
				org.springframework.jdbc.core.JdbcTemplate jdbc;
				static class StaleLockException extends RuntimeException {
					StaleLockException(String message) { super(message); }
				}
				%2$s
			}
			""";

	private final String prefix = UUID.randomUUID() + ":";

	@BeforeEach
	void raiseTokensOfOldStore() {
		long tomorrow = TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis()) + TimeUnit.DAYS.toMicros(1);
		Servers.REDIS.command("SET", this.prefix + "mark", Long.toString(tomorrow));
	}

	@Test
	@Example(page = Page.README, classes = {})
	void procedureCoversKeptKeyDetachedLockAndFencedRow(ExampleProject project) throws IOException {
		addVersions(project, "3s");
		ExampleInstance old = start(project, "Old", OLD_STORE);
		old.call("Old", "create", MONDAY);
		old.call("Old", "sell", 1L);
		String token = old.bean(DetachedLocks.class).acquire(SEAT).token();
		ExampleInstance both = start(project, "Both", OLD_STORE);
		old.shutDown();

		both.call("Both", "create", TUESDAY);
		both.call("Both", "sell", 1L);
		Awaitility.await()
			.until(() -> both.bean(LockInspector.class).find(LockKey.of("report", MONDAY), OLD_STORE).isEmpty());
		Awaitility.await().until(() -> both.bean(DetachedLocks.class).check(SEAT, token).isEmpty());
		both.shutDown();
		project.database().execute(block(STORES, "sql", "fence"));
		ExampleInstance moved = start(project, "Moved", NEW_STORE);

		moved.call("Moved", "create", TUESDAY);
		assertThat(runs(project)).containsExactly(MONDAY, TUESDAY);
		assertThat(moved.bean(DetachedLocks.class).acquire(SEAT).token()).isNotEqualTo(token);
		moved.call("Moved", "sell", 1L);
		assertThat(project.database().queryForObject("SELECT stock FROM product", Integer.class)).isEqualTo(7);
	}

	@Test
	@Example(page = Page.README, classes = {})
	void onlyVersionWithBothStoresExcludesOtherVersions(ExampleProject project) throws IOException {
		addVersions(project, "36h");
		ExampleInstance old = start(project, "Old", OLD_STORE);
		ExampleInstance both = start(project, "Both", OLD_STORE);
		ExampleInstance moved = start(project, "Moved", NEW_STORE);
		for (ExampleInstance holder : List.of(old, moved)) {
			holder.whileHeld(LockRequest.of("report", MONDAY), () -> both.call("Both", "create", MONDAY));
		}
		assertThat(runs(project)).isEmpty();
		both.call("Both", "create", MONDAY);
		old.call("Old", "create", MONDAY);
		moved.call("Moved", "create", MONDAY);
		old.call("Old", "create", TUESDAY);
		both.call("Both", "create", TUESDAY);
		assertThat(runs(project)).containsExactly(MONDAY, TUESDAY);

		moved.call("Moved", "create", TUESDAY);
		assertThat(runs(project)).as("Without step 1").containsExactly(MONDAY, TUESDAY, TUESDAY);
		String token = old.bean(DetachedLocks.class).acquire(SEAT.withTtl(Duration.ofMinutes(10))).token();
		moved.bean(DetachedLocks.class).acquire(SEAT);
		assertThat(old.bean(DetachedLocks.class).check(SEAT, token)).as("Without step 2").isPresent();
		old.call("Old", "sell", 1L);
		assertThatRuntimeException().as("Without step 4")
			.isThrownBy(() -> moved.call("Moved", "sell", 1L))
			.withMessageContaining("later token");
	}

	private static void addVersions(ExampleProject project, String oldKeepFor) throws IOException {
		project.database().execute("CREATE TABLE run (day date)");
		project.database().execute("CREATE TABLE product AS SELECT 1 AS id, 10 AS stock, 0::bigint AS fence");
		String methods = block(STORES, "java", "void create(").replace("...",
				"jdbc.update(\"INSERT INTO run VALUES (?)\", day);") + block(FENCING, "java", "void sell(");
		project.add("Old", SERVICE.formatted("Old", without(NEW_STORE, methods).replace("36h", oldKeepFor)));
		project.add("Both", SERVICE.formatted("Both", methods));
		project.add("Moved", SERVICE.formatted("Moved", without(OLD_STORE, methods)));
	}

	private static String without(String store, String methods) {
		return methods.replaceAll(".*store = \"" + store + "\".*", "");
	}

	private ExampleInstance start(ExampleProject project, String version, String store) {
		return project.start(WebApplicationType.NONE, "--spring.profiles.active=" + version,
				"--distributed-lock.store=" + store, "--distributed-lock.redis.prefix=" + this.prefix,
				"--distributed-lock." + OLD_STORE + ".enabled=" + !version.equals("Moved"),
				"--distributed-lock." + NEW_STORE + ".enabled=" + !version.equals("Old"),
				"--distributed-lock.jdbc.initialize-schema=always", "--distributed-lock.command-timeout=10s");
	}

	private static List<LocalDate> runs(ExampleProject project) {
		return project.database()
			.query("SELECT day FROM run ORDER BY day", (row, index) -> row.getDate(1).toLocalDate());
	}

	private static String block(String page, String language, String content) {
		return Page.read(page)
			.blocks(language)
			.stream()
			.map(Page.Block::code)
			.filter((code) -> code.contains(content))
			.findFirst()
			.orElseThrow();
	}

}
