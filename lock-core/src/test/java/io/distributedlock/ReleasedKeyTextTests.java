package io.distributedlock;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The ids that releases since 8a1b021a write to the store for value objects. Do not
 * change an expected id. Instances that compute different ids do not exclude each other
 * during a rolling upgrade.
 */
class ReleasedKeyTextTests {

	@ParameterizedTest
	@MethodSource({ "valueObjects", "containers", "scalars" })
	void valueHasItsReleasedId(Object value, String id) {
		assertThat(LockKey.of("n", new Object[] { value }).id()).isEqualTo(id);
	}

	@Test
	void keyWithSeveralPartsAndATenantHasItsReleasedId() {
		LockKey key = LockKey.of("n", new Line("a", 1), Size.SMALL);
		assertThat(key.id()).isEqualTo("n:%28a%2C1%29:SMALL");
		assertThat(key.forTenant("acme").id()).isEqualTo("n:%40tenant%3Dacme:%28a%2C1%29:SMALL");
	}

	static Stream<Arguments> valueObjects() {
		return Stream.of(pin("record", new Line("A-1", 2), "n:%28A-1%2C2%29"),
				pin("record with one component", new Sku("a,b"), "n:a%2Cb"),
				pin("nested records", new Order(new Sku("a,b"), new Line("A-1", 2), Size.LARGE),
						"n:%28a%5C%2Cb%2C%28A-1%2C2%29%2CLARGE%29"),
				pin("null and empty components", new Pair(null, ""), "n:%28%5C0%2C%5Ce%29"),
				pin("delimiters in a component", new Pair("\\,=[]{}()", "a:b"),
						"n:%28%5C%5C%5C%2C%5C%3D%5C%5B%5C%5D%5C%7B%5C%7D%5C%28%5C%29%2Ca%3Ab%29"),
				pin("non-ASCII component", new Line("库存 é", 1), "n:%28%E5%BA%93%E5%AD%98%20%C3%A9%2C1%29"),
				pin("record with a custom equals method", new Seat("12", "C", "window"), "n:%2812%2CC%29"),
				pin("class, whose fields are sorted by name", new Account("eu", 7), "n:%287%2Ceu%29"),
				pin("subclass", new SubAccount("eu", 7, "savings"), "n:%287%2Csavings%2Ceu%29"),
				pin("class that is compared by its id", new Entity(9, 3), "n:9"),
				pin("enum constant with a body", Size.LARGE, "n:LARGE"),
				pin("long value, which is hashed", new Line("x".repeat(600), 1),
						"n:~02210db4918abfc1eab909496d00a578eedac372acf6e48f5f04de891a198cde"));
	}

	static Stream<Arguments> containers() {
		return Stream.of(pin("list", List.of(2, 10, 1), "n:%5B2%2C10%2C1%5D"),
				pin("list with one element", List.of("a"), "n:%5Ba%5D"),
				pin("list with null", Arrays.asList("a", null), "n:%5Ba%2C%5C0%5D"),
				pin("list of records", List.of(new Line("b", 1), new Line("a", 2)),
						"n:%5B%28b%2C1%29%2C%28a%2C2%29%5D"),
				pin("array", new long[] { 2, 1 }, "n:%5B2%2C1%5D"),
				pin("byte array", new byte[] { 1, -1 }, "n:%5B1%2C-1%5D"),
				pin("set, which is sorted by text", new LinkedHashSet<>(List.of(2, 10, 1)), "n:%7B1%2C10%2C2%7D"),
				pin("set of enum constants", EnumSet.allOf(Size.class), "n:%7BLARGE%2CSMALL%7D"),
				pin("map, which is sorted by text", new TreeMap<>(Map.of(2, "b", 10, "a")), "n:%7B10%3Da%2C2%3Db%7D"),
				pin("nested collections", Map.of(new Line("a", 1), List.of(Set.of("y", "x"))),
						"n:%7B%28a%2C1%29%3D%5B%7Bx%2Cy%7D%5D%7D"),
				pin("empty collections", List.of(List.of(), Set.of(), Map.of()), "n:%5B%5B%5D%2C%7B%7D%2C%7B%7D%5D"),
				pin("optional", Optional.of(new Line("a", 1)), "n:%28a%2C1%29"),
				pin("nested optionals", new Pair(Optional.of("a"), Optional.empty()), "n:%28a%2C%5C0%29"));
	}

	static Stream<Arguments> scalars() {
		return Stream.of(
				pin("numbers", List.of(-1L, 1.5, new BigDecimal("42.00"), BigInteger.TEN),
						"n:%5B-1%2C1.5%2C42.00%2C10%5D"),
				pin("boolean and character", new Pair(true, 'x'), "n:%28true%2Cx%29"),
				pin("UUID", new Pair(new UUID(1, 2), 1), "n:%2800000000-0000-0001-0000-000000000002%2C1%29"),
				pin("locale and currency", new Pair(Locale.GERMANY, Currency.getInstance("EUR")),
						"n:%28de_DE%2CEUR%29"),
				pin("local date and time", new Pair(LocalDate.of(2026, 3, 1), LocalDateTime.of(2026, 3, 1, 10, 0)),
						"n:%282026-03-01%2C2026-03-01T10%3A00%29"),
				pin("duration and zone", new Pair(Duration.ofSeconds(90), ZoneId.of("Asia/Tokyo")),
						"n:%28PT1M30S%2CAsia%2FTokyo%29"),
				pin("time with an offset", OffsetDateTime.parse("2026-03-01T10:00+08:00"),
						"n:2026-03-01T02%3A00%3A00Z"),
				pin("time with a zone", ZonedDateTime.parse("2026-03-01T10:00+09:00[Asia/Tokyo]"),
						"n:2026-03-01T01%3A00%3A00Z"),
				pin("instant and date", new Pair(Instant.EPOCH, new Date(1001)),
						"n:%281970-01-01T00%3A00%3A00Z%2C1970-01-01T00%3A00%3A01.001Z%29"));
	}

	private static Arguments pin(String description, Object value, String id) {
		return Arguments.of(Named.of(description, value), id);
	}

	enum Size {

		SMALL, LARGE {
			@Override
			public String toString() {
				return "L";
			}
		}

	}

	record Sku(String code) {
	}

	record Line(String sku, int quantity) {
	}

	record Order(Sku sku, Line line, Size size) {
	}

	record Pair(Object first, Object second) {
	}

	record Seat(String row, String letter, String note) {

		@Override
		public boolean equals(Object other) {
			return other instanceof Seat seat && this.letter.equals(seat.letter) && this.row.equals(seat.row);
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.row, this.letter);
		}

	}

	static class Account {

		private final String region;

		private final long number;

		Account(String region, long number) {
			this.region = region;
			this.number = number;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Account account && Objects.equals(this.region, account.region)
					&& this.number == account.number;
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.region, this.number);
		}

	}

	static class SubAccount extends Account {

		private final String purpose;

		SubAccount(String region, long number, String purpose) {
			super(region, number);
			this.purpose = purpose;
		}

		@Override
		public boolean equals(Object other) {
			return super.equals(other) && other instanceof SubAccount account && this.purpose.equals(account.purpose);
		}

		@Override
		public int hashCode() {
			return Objects.hash(super.hashCode(), this.purpose);
		}

	}

	static class Entity {

		final long id;

		final long version;

		Entity(long id, long version) {
			this.id = id;
			this.version = version;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Entity entity && this.id == entity.id;
		}

		@Override
		public int hashCode() {
			return Long.hashCode(this.id);
		}

	}

}
