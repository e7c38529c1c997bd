package io.distributedlock.text;

import java.time.Duration;
import java.util.List;
import java.util.Random;

import io.distributedlock.CoreSeeds;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockStoreException;
import io.distributedlock.spi.StoreException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * Tests for {@link Printable} and its use in the core.
 */
class PrintableTests {

	private static final String RAW = "a\nb\u001b";

	private static final String ESCAPED = "a\\nb\\u001b";

	@Test
	void ordinaryTextIsUnchanged() {
		String text = "größe 库存 C:\\temp";
		assertThat(Printable.of(text)).isSameAs(text);
		assertThat(Printable.ofNullable(null)).isNull();
	}

	@Test
	void resultHasNoControlCharactersAndIsStable() {
		Random random = new Random(CoreSeeds.fixed(27));
		for (int i = 0; i < 2000; i++) {
			StringBuilder text = new StringBuilder();
			random.ints(12, 0, 0xb0).forEach((c) -> text.append((char) ((c < 0xa8) ? c : c - 0xa8 + 0x2028)));
			String escaped = Printable.of(text.toString());
			assertThat(escaped).doesNotContainPattern("[\\p{Cc}\\p{Zl}\\p{Zp}\\p{Cf}]");
			assertThat(Printable.of(escaped)).isEqualTo(escaped);
		}
	}

	@Test
	void ownersAndExceptionMessagesAreEscaped() {
		LockKey key = LockKey.of("stock");
		LockNotAcquiredException busy = new LockNotAcquiredException(key, Reason.BUSY, Duration.ZERO, RAW, RAW);
		assertThat(List.of(LockOwner.create(RAW).toString(), busy.getMessage(), busy.holder(),
				new LockStoreException(key, RAW, null).getMessage(),
				new StoreException(RAW, false, false, null).getMessage()))
			.allSatisfy((text) -> assertThat(text).contains(ESCAPED).doesNotContain("\n"));
		assertThatThrownBy(() -> LockKey.of(RAW, " ")).hasMessageContaining(ESCAPED);
		assertThatThrownBy(() -> LockKey.of(RAW.repeat(50))).hasMessageContaining(ESCAPED);
		assertThatThrownBy(() -> LockContext.assertHeld(RAW)).hasMessageContaining(ESCAPED);
	}

}
