package io.distributedlock.application.examples;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.IntSupplier;
import java.util.regex.Pattern;

import io.distributedlock.DetachedLocks;
import io.distributedlock.LockInspector;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.application.examples.Page.Block;
import io.distributedlock.spring.leader.LeaderElection;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the example of the README, and each row of its table of tasks.
 */
@Tag("gate")
class ReadmeTests {

	private static final Page README = Page.read(Page.README);

	private static final Pattern CODE = Pattern.compile("`([^`]+)`");

	private static final String SHOP = """
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.jdbc.core.JdbcTemplate;
			import org.springframework.transaction.annotation.Transactional;

			@org.springframework.stereotype.Service
			public class Shop {
				private final JdbcTemplate jdbc;
				Shop(JdbcTemplate jdbc) { this.jdbc = jdbc; }
				%s
			}
			""";

	/**
	 * Has one placeholder for each row of the table that contains code.
	 */
	private static final String TASKS = """
			import io.distributedlock.*;
			import io.distributedlock.spring.DistributedLock;
			import io.distributedlock.spring.leader.LeaderElection;
			import org.springframework.cache.annotation.*;
			import org.springframework.context.annotation.Bean;
			import org.springframework.data.redis.cache.RedisCacheManager;
			import org.springframework.data.redis.connection.RedisConnectionFactory;
			import org.springframework.scheduling.annotation.*;

			@org.springframework.stereotype.Service
			@EnableCaching
			@EnableScheduling
			@CacheConfig(cacheNames = "books")
			public class Tasks {
				private final LockTemplate lockTemplate;
				private final DetachedLocks detachedLocks;
				private volatile int loads;
				private volatile int invoiceRuns;
				Tasks(LockTemplate locks, DetachedLocks detached) { lockTemplate = locks; detachedLocks = detached; }

				%s
				public void invoices() { invoiceRuns++; }
				public int invoiceRuns() { return invoiceRuns; }
				@DistributedLock(name = "submit", %s)
				public String submit(String id) { return "done"; }
				@DistributedLock(name = "webhook", %s)
				public String webhook(String id) { return "done"; }
				@DistributedLock(name = "pdf", %s)
				public String render() { return "done"; }
				@DistributedLock(name = "account", %s)
				public String transfer(String from, String to) { return "done"; }
				public String block(String id) { return %s; }
				public String detach(LockRequest request) { return %s; }
				@Bean public LeaderElection election() { Work work = new Work(); return %s; }
				%s
				public Boolean load(String isbn) { loads++; return LockContext.current("cache").isPresent(); }
				public int loads() { return loads; }

				@Bean static RedisCacheManager caches(RedisConnectionFactory redis) { return RedisCacheManager.create(redis); }
				private String sell(String id) { return "done"; }
				static class Work { void start(long token) { } void stop() { } }
			}
			""";

	@Test
	@Example(page = Page.README, classes = {})
	@Tag("long")
	void shopDoesNotOversell(ExampleProject project) throws IOException {
		List<Block> blocks = README.blocks("java");
		assertThat(blocks).as("Each Java block of the README needs a test").hasSize(1);
		project.add("Shop", SHOP.formatted(blocks.get(0).code()));
		project.database().execute("CREATE TABLE product AS SELECT 'book' AS id, 20 AS stock");
		ExampleInstance instance = project.start(WebApplicationType.NONE);
		List<Object> sold = Callers.run(60, (index) -> instance.call("Shop", "buy", "book"));
		assertThat(sold).filteredOn(Boolean.TRUE::equals).hasSize(20);
		assertThat(project.database().queryForObject("SELECT stock FROM product", Integer.class)).isZero();
	}

	@Test
	void webhookRowAgreesWithRecipe() {
		List<String> row = tasks(README, "Task").get(2);
		assertThat(Page.read(Page.RECIPES).blocks("java")).filteredOn((block) -> block.section().equals("Webhook"))
			.singleElement()
			.satisfies((block) -> assertThat(block.code()).contains(row.get(0).replace("#id", "#event.id") + ")",
					row.get(1)));
	}

	@Test
	void translationHasSameTasks() {
		assertThat(tasks(Page.read("README.zh-CN.md"), "任务")).isNotEmpty().isEqualTo(tasks(README, "Task"));
	}

	@Test
	@Example(page = Page.README, classes = {})
	@Tag("long")
	void everyTaskWorksAcrossTwoInstances(ExampleProject project) throws IOException {
		List<List<String>> tasks = tasks(README, "Task");
		assertThat(tasks).as("Each task of the README needs a method in TASKS").hasSize(10);
		Object[] code = tasks.stream().map((row) -> row.get(0)).toArray();
		code[0] = String.join(" ", tasks.get(0)).replace("0 0 2 * * *", "* * * * * *");
		project.add("Tasks", TASKS.formatted(code));
		String[] arguments = { "--" + tasks.get(8).get(1), "--" + tasks.get(9).get(0),
				"--distributed-lock.locks.pdf.wait-time=0s", "--distributed-lock.locks.account.wait-time=0s",
				"--distributed-lock.locks.stock.wait-time=0s" };
		ExampleInstance first = project.start(WebApplicationType.NONE, arguments);
		ExampleInstance second = project.start(WebApplicationType.NONE, arguments);
		jobRunsOncePerTrigger(first, second);
		duplicateIsRejected(first, second);
		fourthCallerIsRejected(first, second);
		transferLocksBothAccounts(first, second);
		blockIsLocked(first, second);
		assertThat(second.bean(LockInspector.class).settingsInForce().get("stock").shed()).isTrue();
		tokenHoldsTheLock(first, second);
		entryIsLoadedOnce(first, second);
		followerTakesOver(first, second);
	}

	private static void jobRunsOncePerTrigger(ExampleInstance first, ExampleInstance second) {
		IntSupplier runs = () -> (int) first.call("Tasks", "invoiceRuns") + (int) second.call("Tasks", "invoiceRuns");
		long from = Instant.now().getEpochSecond();
		int before = runs.getAsInt();
		Awaitility.await().until(() -> runs.getAsInt() >= before + 5);
		// One run can belong to an earlier trigger.
		assertThat(runs.getAsInt() - before).isLessThanOrEqualTo((int) (Instant.now().getEpochSecond() - from) + 1);
	}

	private static void duplicateIsRejected(ExampleInstance first, ExampleInstance second) {
		assertThat(first.call("Tasks", "submit", "a")).isEqualTo("done");
		assertRejected(second, "submit", "a");
		assertThat(second.call("Tasks", "submit", "b")).isEqualTo("done");
		first.whileHeld(LockRequest.of("webhook", "a"), () -> assertRejected(second, "webhook", "a"));
	}

	private static void fourthCallerIsRejected(ExampleInstance first, ExampleInstance second) {
		LockRequest permit = LockRequest.of("pdf").withPermits(3);
		first.whileHeld(permit, () -> first.whileHeld(permit, () -> {
			assertThat(second.call("Tasks", "render")).isEqualTo("done");
			first.whileHeld(permit, () -> assertRejected(second, "render"));
		}));
	}

	private static void transferLocksBothAccounts(ExampleInstance first, ExampleInstance second) {
		first.whileHeld(LockRequest.of("account", "a"), () -> {
			assertRejected(second, "transfer", "a", "b");
			assertRejected(second, "transfer", "b", "a");
			assertThat(second.call("Tasks", "transfer", "b", "c")).isEqualTo("done");
		});
	}

	private static void blockIsLocked(ExampleInstance first, ExampleInstance second) {
		first.whileHeld(LockRequest.of("stock", "a"), () -> assertRejected(second, "block", "a"));
		assertThat(second.call("Tasks", "block", "a")).isEqualTo("done");
	}

	private static void tokenHoldsTheLock(ExampleInstance first, ExampleInstance second) {
		LockRequest request = LockRequest.of("document", 1);
		String token = (String) first.call("Tasks", "detach", request);
		assertRejected(second, "detach", request);
		assertThat(second.bean(DetachedLocks.class).release(request, token)).isTrue();
	}

	private static void entryIsLoadedOnce(ExampleInstance first, ExampleInstance second) {
		String isbn = UUID.randomUUID().toString();
		assertThat(first.call("Tasks", "load", isbn)).as("The entry was loaded under a lock").isEqualTo(true);
		assertThat(second.call("Tasks", "load", isbn)).isEqualTo(true);
		assertThat(second.call("Tasks", "loads")).isEqualTo(0);
	}

	private static void followerTakesOver(ExampleInstance first, ExampleInstance second) {
		Awaitility.await().until(first.bean(LeaderElection.class)::isLeader);
		assertThat(second.bean(LeaderElection.class).isLeader()).isFalse();
		first.shutDown();
		Awaitility.await().until(second.bean(LeaderElection.class)::isLeader);
	}

	private static void assertRejected(ExampleInstance instance, String method, Object... arguments) {
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> instance.call("Tasks", method, arguments));
	}

	/**
	 * Returns the code spans of each row.
	 */
	private static List<List<String>> tasks(Page page, String header) {
		return page.table(header)
			.stream()
			.map((row) -> CODE.matcher(row.get(1)).results().map((code) -> code.group(1)).toList())
			.toList();
	}

}
