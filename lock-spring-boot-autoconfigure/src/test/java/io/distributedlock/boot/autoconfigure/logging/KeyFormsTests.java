package io.distributedlock.boot.autoconfigure.logging;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.Ticker;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class KeyFormsTests {

	private static final String CHARACTERS = "\\,=[]{}()%:25Ce0 é库";

	@Test
	void outermostValuesAreCountedRegardlessOfTheirContent() {
		long seed = Seeds.fixed(0);
		Random random = new Random(seed);
		for (int i = 0; i < 3000; i++) {
			List<Object> values = Stream.generate(() -> value(random, 2)).limit(1 + random.nextInt(4)).toList();
			for (Object part : List.of(values, new Pair(values, value(random, 2)))) {
				String id = LockKey.of("a,(b", part).id();
				if (!id.contains("~")) {
					assertThat(LockLog.countValues(id, id.indexOf(':') + 1, false)).as("seed %d: %s", seed, part)
						.isEqualTo((part == values) ? values.size() : 2);
				}
			}
		}
	}

	@Test
	void generatedNamesNeitherGrowTheMemoryNorHideAnEarlierName() {
		LockLog log = new LockLog(Ticker.SYSTEM);
		for (int i = 0; i < 100_000; i++) {
			assertThat(log.isFirstConflict(LockKey.of("name-" + i, "a:b", "c,d"))).isFalse();
		}
		assertThat(log.isFirstConflict(LockKey.of("name-9999", List.of(1, 2)))).isTrue();
		assertThat(log.isFirstConflict(LockKey.of("name-10000", List.of(1, 2)))).isFalse();
	}

	private static Object value(Random random, int depth) {
		return switch ((depth > 0) ? random.nextInt(8) : -1) {
			case 0 -> List.of(value(random, depth - 1), value(random, depth - 1));
			case 1 -> new Pair(value(random, depth - 1), null);
			case 2 -> Set.of(value(random, depth - 1), 1);
			case 3 -> Map.of(1, value(random, depth - 1), 2, "");
			default -> random.ints(random.nextInt(4), 0, CHARACTERS.length())
				.map(CHARACTERS::charAt)
				.collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
				.toString();
		};
	}

	record Pair(Object first, Object second) {
	}

}
