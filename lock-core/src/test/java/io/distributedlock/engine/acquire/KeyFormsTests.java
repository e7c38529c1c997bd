package io.distributedlock.engine.acquire;

import java.util.List;
import java.util.Optional;
import java.util.Set;

import io.distributedlock.LockKey;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests for {@link KeyForms}.
 */
class KeyFormsTests {

	private final KeyForms forms = new KeyForms();

	@Test
	void anotherFormWithEquallyManyValuesIsRejected() {
		this.forms.check(LockKey.of("stock", "north", "A"));
		for (Object value : List.of(List.of("north", "A"), new int[] { 1, 2 }, new Line("north", "A"),
				Optional.of(new Line("north", List.of(1, 2, 3))), List.of("a".repeat(600), "hashed"))) {
			LockKey key = LockKey.of("stock", value);
			assertThatIllegalArgumentException().isThrownBy(() -> this.forms.check(key))
				.withMessageContainingAll("'stock'", "of 2 values", "2 parts");
			assertThatIllegalArgumentException().isThrownBy(() -> this.forms.check(key.forTenant("acme")));
		}
	}

	@Test
	void otherLengthsNamesAndTextsAreAccepted() {
		this.forms.check(LockKey.of("stock", List.of("north", "A")));
		for (LockKey key : List.of(LockKey.of("stock", "(a,b)"), LockKey.of("stock", 1, 2, 3),
				LockKey.of("price", 1, 2), LockKey.of("stock", Set.of(1, 2)),
				LockKey.of("stock", List.of(new Line("north", "A"))), LockKey.of("stock", "north").forTenant("acme"))) {
			assertThatNoException().isThrownBy(() -> this.forms.check(key));
		}
	}

	@Test
	void textOfAValueKeepsItsLock() {
		Line line = new Line("north,(1)", "A");
		this.forms.check(LockKey.of("stock", "north", "A"));
		LockKey key = LockKey.of("stock", LockKey.of("stock", line).parts().get(0));
		this.forms.check(key);
		assertThat(key).isEqualTo(LockKey.of("stock", line));
	}

	@Test
	void generatedNamesNeitherGrowTheMemoryNorHideAnEarlierName() {
		for (int i = 0; i < 20_000; i++) {
			this.forms.check(LockKey.of("name-" + i, 1, 2));
		}
		assertThatIllegalArgumentException().isThrownBy(() -> this.forms.check(LockKey.of("name-9999", List.of(1, 2))));
		assertThatNoException().isThrownBy(() -> this.forms.check(LockKey.of("name-10000", List.of(1, 2))));
	}

	record Line(String warehouse, Object sku) {
	}

}
