package io.distributedlock.store.redis.primary;

import java.util.BitSet;
import java.util.Random;
import java.util.StringJoiner;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ServedSlotsTests {

	/** A key in slot 12182. */
	private static final byte[] KEY = Ascii.bytes("foo");

	@Test
	void keyIsConfirmedOnlyInAListedSlotAndOnlyUntilTheEnd() {
		assertThat(ServedSlots.parse("12182", 100).confirms(KEY, 99)).isTrue();
		assertThat(ServedSlots.parse("12182", 100).confirms(KEY, 100)).isFalse();
		assertThat(ServedSlots.parse("0-12181 12183-16383", 100).confirms(KEY, 99)).isFalse();
		assertThat(ServedSlots.parse("", 100).confirms(KEY, 99)).isFalse();
	}

	@Test
	void onlyOwnSlotsThatAreNotMovingCount() {
		Random random = new Random(Seeds.fixed(1));
		for (int run = 0; run < 200; run++) {
			BitSet expected = new BitSet();
			StringJoiner text = new StringJoiner(" ");
			for (int first = random.nextInt(9000); first < 16_384; first += 6 + random.nextInt(9000)) {
				int last = Math.min(16_383, first + random.nextInt(5));
				expected.set(first, last + 1);
				text.add((first == last) ? "" + first : first + "-" + last);
			}
			int leaving = expected.nextSetBit(0);
			expected.clear(leaving);
			text.add("[" + leaving + "->-1a]").add("[" + expected.nextClearBit(leaving + 1) + "-<-2b]");
			assertThat(ServedSlots.parse(text.toString(), 0).slots()).as("%s", text).isEqualTo(expected);
		}
	}

}
