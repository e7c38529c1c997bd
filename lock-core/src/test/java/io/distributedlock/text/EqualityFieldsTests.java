package io.distributedlock.text;

import java.lang.reflect.Field;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.Objects;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link EqualityFields}.
 */
class EqualityFieldsTests {

	@Test
	void generatedMethodsAreAccepted() {
		assertThat(EqualityFields.of(LombokStyle.class)).extracting(Field::getName)
			.containsExactly("active", "code", "id", "price");
		assertThat(EqualityFields.of(IdeStyle.class)).extracting(Field::getName)
			.containsExactly("bytes", "code", "count", "name", "price");
		assertThat(EqualityFields.of(SavedEntity.class)).extracting(Field::getName).containsExactly("id");
	}

	@Test
	void methodThatEquatesDifferentFieldValuesIsRejected() {
		for (Class<?> type : new Class<?>[] { DefaultingGetter.class, IdOrName.class, IgnoringCase.class }) {
			assertThat(EqualityFields.of(type)).as(type.getName()).isEmpty();
		}
	}

	@Test
	void methodThatComparesStateOutsideTheFieldsIsRejected() {
		assertThat(EqualityFields.of(ExternalState.class)).isEmpty();
	}

	@Test
	void fieldsOfTheHashCodeDoNotDependOnEquals() {
		assertThat(HashFields.of(IdeStyle.class)).isEmpty();
		assertThat(HashFields.of(Shift.class)).extracting(Field::getName).containsExactly("day");
	}

	static class Shift {

		DayOfWeek day;

		DayOfWeek named;

		@Override
		public boolean equals(Object object) {
			return object instanceof Shift && hashCode() == object.hashCode();
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.day, (this.named != null) ? this.named.name() : "");
		}

	}

	static class LombokStyle {

		long id;

		boolean active;

		double price;

		String code;

		String getCode() {
			return this.code;
		}

		boolean canEqual(Object other) {
			return other instanceof LombokStyle;
		}

		@Override
		public boolean equals(Object object) {
			if (object == this) {
				return true;
			}
			if (!(object instanceof LombokStyle other) || !other.canEqual(this) || this.id != other.id
					|| this.active != other.active || Double.compare(this.price, other.price) != 0) {
				return false;
			}
			Object own = getCode();
			Object others = other.getCode();
			return !((own != null) ? !own.equals(others) : others != null);
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class IdeStyle {

		int count;

		double price;

		String code;

		String name;

		byte[] bytes;

		@Override
		public boolean equals(Object object) {
			if (object == null || getClass() != object.getClass()) {
				return false;
			}
			IdeStyle other = (IdeStyle) object;
			if (this.code == null) {
				if (other.code != null) {
					return false;
				}
			}
			else if (!this.code.equals(other.code)) {
				return false;
			}
			return this.count == other.count && Objects.equals(this.name, other.name)
					&& Double.doubleToLongBits(this.price) == Double.doubleToLongBits(other.price)
					&& Arrays.equals(this.bytes, other.bytes);
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class SavedEntity {

		Long id;

		String name;

		@Override
		public boolean equals(Object object) {
			return this == object
					|| (object instanceof SavedEntity other && this.id != null && this.id.equals(other.id));
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class DefaultingGetter {

		String currency;

		String getCurrency() {
			return (this.currency != null) ? this.currency : "EUR";
		}

		@Override
		public boolean equals(Object object) {
			return object instanceof DefaultingGetter other && getCurrency().equals(other.getCurrency());
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class IdOrName {

		Long id;

		String name;

		@Override
		public boolean equals(Object object) {
			return object instanceof IdOrName other
					&& ((this.id != null) ? this.id.equals(other.id) : Objects.equals(this.name, other.name));
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class ExternalState {

		Long id;

		@Override
		public boolean equals(Object object) {
			return object instanceof ExternalState other && this.id.equals(other.id)
					&& String.valueOf(this).equals(String.valueOf(other));
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

	static class IgnoringCase {

		String name;

		@Override
		public boolean equals(Object object) {
			return object instanceof IgnoringCase other
					&& String.CASE_INSENSITIVE_ORDER.compare(this.name, other.name) == 0;
		}

		@Override
		public int hashCode() {
			return 1;
		}

	}

}
