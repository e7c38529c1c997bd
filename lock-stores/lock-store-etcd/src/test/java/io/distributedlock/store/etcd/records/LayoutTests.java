package io.distributedlock.store.etcd.records;

import java.time.Duration;
import java.time.Instant;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * What is written to etcd.
 */
@Tag("gate")
class LayoutTests {

	private final AttemptId attempt = AttemptId.random();

	@Test
	void everyKeyIsBelowThePrefix() {
		KeyLayout layout = new KeyLayout("/shop/");
		assertThat(KeyLayout.text(layout.record("stock:42"))).isEqualTo("/shop/l/stock:42");
		assertThat(KeyLayout.text(layout.entry("stock:42", "jvm-1"))).isEqualTo("/shop/q/stock:42/jvm-1");
		assertThat(KeyLayout.text(layout.signal("jvm-1", 7))).isEqualTo("/shop/i/jvm-1/s7");
		assertThat(KeyLayout.text(layout.marker("jvm-1", 255))).isEqualTo("/shop/i/jvm-1/mff");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "with blank/", "umlaut\u00e4/", "line\n/" })
	void aPrefixThatCouldBeMisreadIsRefused(String prefix) {
		assertThatIllegalArgumentException().isThrownBy(() -> new KeyLayout(prefix))
			.withMessageContaining("/distributed-lock/");
	}

	@Test
	void aGrantKnowsItsTokensFromTheRevisionsOfItsWrites() {
		LockRecord first = written(LockRecord.held(this.attempt, "jvm-1", Duration.ofSeconds(30), 5), 1000);
		assertThat(first.firstToken()).isEqualTo(1000 * 1024);
		assertThat(first.lastToken()).isEqualTo(1000 * 1024 + 4);
		LockRecord marked = written(first.withQueue(), 1001);
		assertThat(marked.contended()).isTrue();
		assertThat(marked.firstToken()).isEqualTo(1000 * 1024);
		LockRecord extended = written(marked.extended(Duration.ofSeconds(30), 10), 1002);
		assertThat(extended.firstToken()).isEqualTo(1000 * 1024);
		assertThat(extended.lastFirstToken()).isEqualTo(1002 * 1024);
		assertThat(extended.lastToken()).isEqualTo(1002 * 1024 + 9);
		assertThat(extended.contended()).isFalse();
		LockRecord renewed = written(extended.renewed(Duration.ofSeconds(60)), 1003);
		assertThat(renewed.lastToken()).isEqualTo(1002 * 1024 + 9);
		assertThat(renewed.hasToken(1000 * 1024)).isTrue();
		assertThat(renewed.hasToken(1000 * 1024 - 1)).isFalse();
		assertThat(renewed.hasToken(1002 * 1024 + 10)).isFalse();
		assertThat(renewed.isHeldBy(this.attempt)).isTrue();
		assertThat(renewed.isHeldBy(AttemptId.random())).isFalse();
	}

	@Test
	void reservationsAndCoolingsHaveNoTokens() {
		QueueEntry entry = new QueueEntry(KeyLayout.bytes("key"), this.attempt, "jvm-2", Instant.now(),
				QueueEntry.Kind.JVM, 0, 0, 5, 5, 7);
		LockRecord reserved = written(LockRecord.reserved(entry, Duration.ofSeconds(1)), 9);
		assertThat(reserved.isReservedFor(this.attempt)).isTrue();
		assertThat(reserved.hasToken(0)).isFalse();
		LockRecord cooling = written(LockRecord.cooling(this.attempt, Duration.ofSeconds(5), 1500), 9);
		assertThat(cooling.margin()).isEqualTo(1500);
		assertThat(cooling.state()).isEqualTo(LockRecord.State.COOLING);
		assertThat(cooling.instance()).isEmpty();
		assertThat(cooling.isCoolingAfter(this.attempt)).isTrue();
		assertThat(cooling.isHeldBy(this.attempt)).isFalse();
		assertThat(cooling.isReservedFor(this.attempt)).isFalse();
		assertThat(cooling.time()).isEqualTo(Duration.ofSeconds(5));
		assertThat(cooling.hasToken(0)).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "2 HELD", "1 HELD x jvm 1 0 0 1 0 1", "1 OTHER - - 1 0 0 1 0 1", "mine" })
	void whatIsNoRecordIsRefusedByName(String text) {
		KeyValue stored = stored(KeyLayout.bytes(text), 1);
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> LockRecord.decode(stored))
			.withMessageContaining("some-key");
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> QueueEntry.decode(stored))
			.withMessageContaining("some-key");
	}

	private static LockRecord written(LockRecord record, long revision) {
		return LockRecord.decode(stored(record.encode(), revision));
	}

	private static KeyValue stored(ByteSequence value, long revision) {
		return new KeyValue(io.etcd.jetcd.api.KeyValue.newBuilder()
			.setKey(com.google.protobuf.ByteString.copyFromUtf8("some-key"))
			.setValue(com.google.protobuf.ByteString.copyFrom(value.getBytes()))
			.setModRevision(revision)
			.build(), ByteSequence.EMPTY);
	}

}
