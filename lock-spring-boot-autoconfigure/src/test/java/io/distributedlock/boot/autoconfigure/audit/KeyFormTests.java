package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests one lock name whose keys have the same values in different forms.
 */
class KeyFormTests {

	private static final Line LINE = new Line("north", "A");

	@ParameterizedTest
	@ValueSource(classes = { OneList.class, Lists.class, OneRecord.class, Records.class })
	void declaredFormsFailStartup(Class<?> other) {
		AuditedApplications.runner()
			.withUserConfiguration(Parts.class, other)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("'stock' are 2 parts and a ", "Parts.restock", "key = \"{#a, #b}\"",
						"name = \"${:stock}\" on " + other.getName()));
	}

	@Test
	void formThatOnlyACallRevealsIsRejectedBeforeTheMethodRuns() {
		AuditedApplications.runner().withUserConfiguration(Parts.class, Undeclared.class).run((context) -> {
			context.getBean(Parts.class).restock("north", "A");
			Undeclared undeclared = context.getBean(Undeclared.class);
			assertThatIllegalArgumentException().isThrownBy(() -> undeclared.move(new String[] { "north", "A" }))
				.withMessageContaining("a list of 2 values");
			assertThatIllegalArgumentException().isThrownBy(() -> undeclared.move(LINE))
				.withMessageContaining("a record of 2 values");
			LockTemplate locks = context.getBean(LockTemplate.class);
			assertThatIllegalArgumentException().isThrownBy(() -> locks.acquire(LockRequest.of("stock", LINE)))
				.withMessageContaining("2 parts");
			assertThat(undeclared.move(List.of("north", "A", "red"))).hasSize(1);
		});
	}

	@Test
	void suggestedListsGiveOneLock() {
		AuditedApplications.runner()
			.withUserConfiguration(OneList.class, Lists.class, ListOfARecord.class)
			.run((context) -> assertThat(context.getBean(OneList.class).count("north", "A"))
				.containsExactly(LockKey.of("stock", List.of("north", "A")).id())
				.isEqualTo(context.getBean(Lists.class).ship(List.of(LINE)))
				.isEqualTo(context.getBean(ListOfARecord.class).reserve(LINE)));
	}

	@Test
	void confirmedFormKeepsItsLock() {
		AuditedApplications.runner().withUserConfiguration(Parts.class, Confirmed.class).run((context) -> {
			assertThat(context.getBean(Parts.class).restock("north", "A")).containsExactly("stock:north:A");
			assertThat(context.getBean(Confirmed.class).reserve(LINE)).containsExactly("stock:%28north%2CA%29");
		});
	}

	public record Line(String warehouse, String sku) {
	}

	static class Parts {

		@DistributedLock(name = "stock", key = { "#warehouse", "#sku" })
		public List<String> restock(String warehouse, String sku) {
			return AuditedApplications.heldLocks();
		}

	}

	static class OneList {

		@DistributedLock(name = "stock", key = "{#warehouse, #sku}")
		public List<String> count(String warehouse, String sku) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Lists {

		@DistributedLock(name = "stock", lockAll = "#lines.![{warehouse, sku}]")
		public List<String> ship(List<Line> lines) {
			return AuditedApplications.heldLocks();
		}

	}

	static class ListOfARecord {

		@DistributedLock(name = "stock", key = "{#line.warehouse, #line.sku}")
		public List<String> reserve(Line line) {
			return AuditedApplications.heldLocks();
		}

	}

	static class OneRecord {

		@DistributedLock(name = "stock", key = "#line")
		public void reserve(Line line) {
		}

	}

	static class Records {

		@DistributedLock(name = "stock", lockAll = "#lines")
		public void reserve(List<Line> lines) {
		}

	}

	static class Undeclared {

		@DistributedLock(name = "stock", key = "#place")
		public List<String> move(Object place) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Confirmed {

		@DistributedLock(name = "${:stock}", key = "#line")
		public List<String> reserve(Line line) {
			return AuditedApplications.heldLocks();
		}

	}

}
