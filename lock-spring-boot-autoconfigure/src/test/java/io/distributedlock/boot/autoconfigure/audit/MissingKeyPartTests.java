package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.Optional;

import io.distributedlock.LockKey;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests the remedies for a key part that is null or blank.
 */
class MissingKeyPartTests {

	@ParameterizedTest
	@NullSource
	@ValueSource(strings = " ")
	void messageAdvisesAConstantForThatPart(String coupon) {
		assertThatIllegalArgumentException().isThrownBy(() -> LockKey.of("order", "ann", coupon))
			.withMessageContainingAll("Validate the value", "\"none\"", "for this part")
			.withMessageNotContaining("without parts");
	}

	@Test
	void constantInAnAnnotationKeepsTheOtherParts() {
		AuditedApplications.runner().withBean(Orders.class).run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(orders.place("ann", null)).containsExactly("order:ann:none");
			assertThat(orders.place("bob", null)).containsExactly("order:bob:none");
			assertThat(orders.place("bob", "spring")).containsExactly("order:bob:spring");
			assertThat(orders.placeOptional("ann", Optional.empty())).containsExactly("order:ann:none");
		});
	}

	static class Orders {

		@DistributedLock(name = "order", key = { "#user", "#coupon ?: 'none'" })
		public List<String> place(String user, String coupon) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "order", key = { "#user", "#coupon.orElse('none')" })
		public List<String> placeOptional(String user, Optional<String> coupon) {
			return AuditedApplications.heldLocks();
		}

	}

}
