package io.distributedlock.boot.autoconfigure.logging;

import java.util.List;
import java.util.function.BiConsumer;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about one lock name whose keys have the same values in different
 * forms.
 */
@ExtendWith(OutputCaptureExtension.class)
class KeyFormWarningTests {

	private static final Line LINE = new Line("north", "A");

	@ParameterizedTest
	@ValueSource(strings = { "lists", "list", "array", "record", "records", "template" })
	void warningShowsTheSpellingOnce(String call, CapturedOutput output) {
		assertThat(warnings(output, (inventory, locks) -> {
			for (int i = 0; i < 2; i++) {
				inventory.restock("north", "A");
				switch (call) {
					case "lists" -> inventory.ship(List.of(LINE, new Line("south", "A")));
					case "list" -> inventory.count("north", "A");
					case "array" -> inventory.move(new String[] { "north", "A" });
					case "record" -> inventory.reserve(LINE);
					case "records" -> inventory.reserveAll(List.of(LINE));
					default -> acquire(locks, "stock", List.of("north", "A"));
				}
			}
		})).singleElement().asString().contains("'stock'", "key = \"{#a, #b}\"", "lockAll = \"#items.![{a, b}]\"");
	}

	@Test
	void keysOfTheTemplateAreComparedWithEachOther(CapturedOutput output) {
		assertThat(warnings(output, (inventory, locks) -> {
			acquire(locks, "seat", List.of(1, 2, 3));
			locks.acquire(LockRequest.of(LockKey.of("seat", 1, 2, 3).forTenant("acme"), LockSettings.NONE)).release();
			acquire(locks, "shelf", LINE);
			acquire(locks, "shelf", List.of("north", "A"));
		})).satisfiesExactly((line) -> assertThat(line).contains("'seat'"),
				(line) -> assertThat(line).contains("'shelf'"));
	}

	@Test
	void otherLengthsAndOtherNamesAreNotReported(CapturedOutput output) {
		assertThat(warnings(output, (inventory, locks) -> {
			inventory.restock("north", "A");
			acquire(locks, "stock", "north,A");
			acquire(locks, "stock", List.of("north,A"));
			acquire(locks, "stock", List.of("north", "A", "red"));
			acquire(locks, "stock", List.of("north", "A"), "red");
			List.of("[draft] a, b", "(copy) a, b", "[draft]", "(copy)")
				.forEach((title) -> acquire(locks, "file", title));
			acquire(locks, "price", List.of("north", "A"));
			locks.acquire(LockRequest.of(LockKey.of("price", "north").forTenant("acme"), LockSettings.NONE)).release();
		})).isEmpty();
	}

	@Test
	void suggestedSpellingsGiveOneLock(CapturedOutput output) {
		warnings(output,
				(inventory, locks) -> assertThat(List.of(inventory.count("north", "A"), inventory.ship(List.of(LINE))))
					.containsOnly(true));
	}

	private static void acquire(LockTemplate locks, String name, Object... parts) {
		locks.acquire(LockRequest.of(name, parts)).release();
	}

	private static List<String> warnings(CapturedOutput output, BiConsumer<Inventory, LockTemplate> calls) {
		AuditedApplications.runner()
			.withConfiguration(AutoConfigurations.of(LockLoggingAutoConfiguration.class))
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Inventory.class)
			.run((context) -> calls.accept(context.getBean(Inventory.class), context.getBean(LockTemplate.class)));
		return output.getAll().lines().filter((line) -> line.contains("These are different locks")).toList();
	}

	public record Line(String warehouse, String sku) {
	}

	static class Inventory {

		@DistributedLock(name = "stock", key = { "#warehouse", "#sku" })
		public void restock(String warehouse, String sku) {
		}

		@DistributedLock(name = "stock", lockAll = "#lines.![{warehouse, sku}]")
		public boolean ship(List<Line> lines) {
			return holdsTheList();
		}

		@DistributedLock(name = "stock", key = "{#warehouse, #sku}")
		public boolean count(String warehouse, String sku) {
			return holdsTheList();
		}

		@DistributedLock(name = "stock", key = "#place")
		public void move(String[] place) {
		}

		@DistributedLock(name = "stock", key = "#line")
		public void reserve(Line line) {
		}

		@DistributedLock(name = "stock", lockAll = "#lines")
		public void reserveAll(List<Line> lines) {
		}

		private static boolean holdsTheList() {
			return LockContext.current(LockKey.of("stock", List.of("north", "A"))).isPresent();
		}

	}

}
