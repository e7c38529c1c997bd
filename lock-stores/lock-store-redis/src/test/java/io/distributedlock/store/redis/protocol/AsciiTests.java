package io.distributedlock.store.redis.protocol;

import java.util.Random;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link Ascii}.
 */
class AsciiTests {

	@Test
	void writesAttemptsAndNumbersAsToStringDoes() {
		Random random = new Random(Seeds.fixed(1));
		for (int i = 0; i < 2000; i++) {
			AttemptId attempt = new AttemptId(random.nextLong(), random.nextLong());
			long number = random.nextLong() >>> (1 + random.nextInt(63));
			byte[] bytes = new byte[2 + AttemptId.TEXT_LENGTH + Ascii.digits(number)];
			int end = Ascii.put(bytes, Ascii.put(bytes, Ascii.put(bytes, 0, "1h"), attempt), number);
			assertThat(Ascii.text(bytes)).isEqualTo("1h" + attempt + number).hasSize(end);
		}
	}

}
