package io.distributedlock;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests the text of structured key parts, which instances of all versions must agree on.
 */
class KeyTypesTests {

	private static final String[] LEAVES = { "", "a", "b", "a,b", "[a]", "\\", "\\0", "\\e", "{", "=", "(a,b)", null };

	@Test
	void timesDoNotDependOnTheZone() {
		Instant time = Instant.parse("2026-03-01T10:00:00Z");
		for (Object value : List.of(time, time.atZone(ZoneId.of("Asia/Shanghai")),
				time.atOffset(ZoneOffset.ofHours(-5)), Date.from(time))) {
			assertThat(text(value)).isEqualTo("2026-03-01T10:00:00Z");
		}
		assertThat(text(LocalDate.of(2026, 3, 1))).isEqualTo("2026-03-01");
		assertThat(text(Duration.ofMinutes(90))).isEqualTo("PT1H30M");
	}

	@Test
	void urisHaveTheSameKeyIfAndOnlyIfTheyAreEqual() {
		List<URI> uris = Stream
			.of("https://shop.example/a%2fb?q=%c3#f", "HTTPS://Shop.Example/a%2Fb?q=%C3#f",
					"https://shop.example/A%2Fb", "https://ann@shop.example:80", "https://Ann@shop.example:80",
					"https://ann@shop.example:080", "https://shop.example", "https://shop.example?",
					"https://shop.example/", "file:/a", "file:///a", "file://a", "file:////a", "urn:file:1",
					"URN:file:1", "urn:File:1", "//a_b/c", "//A_b/c", "a/b")
			.map(URI::create)
			.toList();
		for (URI one : uris) {
			for (URI other : uris) {
				assertThat(text(one).equals(text(other))).as("%s and %s", one, other).isEqualTo(one.equals(other));
			}
		}
		assertThat(text(uris.get(0))).isEqualTo("https://shop.example/a%2Fb?q=%C3#f");
	}

	@Test
	void wrapperHasTheKeyOfItsContent() {
		assertThat(text(new OrderId(42L))).isEqualTo(text(Optional.of(new OrderId(42L)))).isEqualTo("42");
		assertRejected(new OrderId(null), "is null");
		assertRejected(Optional.empty(), "is null");
	}

	@Test
	void structuresHaveAFixedFormat() {
		assertThat(text(new Pair(List.of("a,b", ""), new Pair(Set.of(2, 1), Map.of("k", new int[] { 1 })))))
			.isEqualTo("([a\\,b,\\e],({1,2},{k=[1]}))");
	}

	@Test
	void valueObjectUsesOnlyTheFieldsThatEqualsCompares() {
		assertThat(text(new Entity(7, "old"))).isEqualTo(text(new Entity(7, "new"))).isEqualTo("7");
		assertThat(text(new Line(7, "old", "tea"))).isEqualTo("(7,tea)");
	}

	@Test
	void objectIsRejectedIfEqualObjectsCouldHaveDifferentText() {
		assertRejected(new Email("Ann"), Email.class.getName());
		assertRejected(new Pair(1, new Object()), "java.lang.Object");
		assertRejected((Runnable) Thread::yield, "may differ");
	}

	@Test
	void cyclesAndLargeValuesAreRejected() {
		List<Object> cycle = new ArrayList<>();
		cycle.add(cycle);
		assertRejected(cycle, "more than 32 levels");
		assertRejected(new int[10_000], "more than 10000 values");
		assertThat(LockKey.of("n", (Object) new int[9_999]).id()).hasSizeLessThan(LockKey.MAX_ID_LENGTH);
	}

	@Test
	void textsAreEqualIfAndOnlyIfTheValuesAre() {
		long seed = Long.getLong("lock.test.seed", System.nanoTime());
		Random shuffle = new Random(seed);
		Map<String, Object> seen = new HashMap<>();
		for (int i = 0; i < 5000; i++) {
			Object value = Collections.singletonList(value(new Random(seed + i), shuffle, 3));
			Object equal = Collections.singletonList(value(new Random(seed + i), shuffle, 3));
			assertThat(text(equal)).as("seed %d", seed).isEqualTo(text(value));
			assertThat(seen.computeIfAbsent(text(value), (text) -> value)).as("seed %d", seed).isEqualTo(value);
		}
	}

	private static Object value(Random random, Random shuffle, int depth) {
		int kind = (depth > 0) ? random.nextInt(16) % 5 : 0;
		if (kind == 0) {
			return LEAVES[random.nextInt(LEAVES.length)];
		}
		List<Object> parts = new ArrayList<>();
		for (int size = (kind > 2) ? 2 : random.nextInt(3); size > 0; size--) {
			parts.add(value(random, shuffle, depth - 1));
		}
		if (kind == 2) {
			Collections.shuffle(parts, shuffle);
			return new LinkedHashSet<>(parts);
		}
		if (kind == 3) {
			return Collections.singletonMap(parts.get(0), parts.get(1));
		}
		return (kind == 1) ? parts : new Pair(parts.get(0), parts.get(1));
	}

	private static String text(Object value) {
		return LockKey.of("n", value).parts().get(0);
	}

	private static void assertRejected(Object value, String message) {
		assertThatIllegalArgumentException().isThrownBy(() -> text(value)).withMessageContainingAll("Part 1", message);
	}

	record OrderId(Long value) {
	}

	record Pair(Object left, Object right) {
	}

	record Email(String address) {

		@Override
		public boolean equals(Object other) {
			return other instanceof Email email && this.address.equalsIgnoreCase(email.address);
		}

		@Override
		public int hashCode() {
			return this.address.toLowerCase(Locale.ROOT).hashCode();
		}

	}

	static class Entity {

		private final long id;

		final String state;

		Entity(long id, String state) {
			this.id = id;
			this.state = state;
		}

		long getId() {
			return this.id;
		}

		boolean canEqual(Object other) {
			return other instanceof Entity;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Entity entity && entity.canEqual(this) && getId() == entity.getId();
		}

		@Override
		public int hashCode() {
			return Long.hashCode(this.id);
		}

	}

	static class Line extends Entity {

		private final String product;

		Line(long id, String state, String product) {
			super(id, state);
			this.product = product;
		}

		@Override
		public boolean equals(Object other) {
			return super.equals(other) && other instanceof Line line && Objects.equals(this.product, line.product);
		}

		@Override
		public int hashCode() {
			return this.product.hashCode();
		}

	}

}
