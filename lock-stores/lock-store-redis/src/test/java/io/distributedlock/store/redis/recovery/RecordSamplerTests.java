package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.KeyLayout;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The cost of the checks does not depend on the number of records (rule R18).
 */
class RecordSamplerTests {

	private static final KeyLayout SERVER = new KeyLayout("lock:", false);

	private static final KeyLayout CLUSTER = new KeyLayout("lock:", true);

	/** A key with such an id and its argument count as 128 bytes. */
	private static final int ID_LENGTH = 64;

	private final HeldRecords records = new HeldRecords();

	private final List<List<HeldRecord>> samples = new ArrayList<>();

	private CompletableFuture<?> replies = CompletableFuture.completedFuture(true);

	private RecordSampler sampler(KeyLayout layout) {
		return new RecordSampler(layout, this.records, (sample) -> {
			this.samples.add(sample);
			return this.replies;
		});
	}

	private void hold(int count, char kind, IntFunction<String> id) {
		for (int i = 0; i < count; i++) {
			this.records.add(new HeldRecord(id.apply(i), kind, AttemptId.random(), 7, 0), "a", 0, Duration.ofHours(1));
		}
	}

	private List<HeldRecord> period(RecordSampler sampler) {
		sampler.startPeriod((_) -> true);
		return this.samples.getLast();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1000, 100_000 })
	void sampleInAClusterHasFewBuckets(int count) {
		hold(count, HeldRecord.EXCLUSIVE, (i) -> "stock:" + i);
		RecordSampler sampler = sampler(CLUSTER);
		for (int i = 0; i < 20; i++) {
			assertThat(period(sampler).stream().map((record) -> CLUSTER.bucket(record.id)).distinct())
				.hasSize(RecordSampler.CALLS_PER_PERIOD);
		}
	}

	@Test
	void recordsOfOneBucketShareACall() {
		hold(30, HeldRecord.EXCLUSIVE, (i) -> "stock:" + i % RecordSampler.CALLS_PER_PERIOD);
		assertThat(period(sampler(CLUSTER))).hasSize(30);
	}

	@ParameterizedTest
	@CsvSource({ "w, 32", "+, 13" })
	void sampleIsLimitedByTheSizeOfItsKeys(char kind, int expected) {
		hold(1000, kind, (_) -> "x".repeat(ID_LENGTH));
		assertThat(period(sampler(SERVER))).hasSize(expected);
	}

	@Test
	void recordThatExceedsTheLimitIsCheckedAlone() {
		hold(2, HeldRecord.EXCLUSIVE, (_) -> "x".repeat(RecordSampler.BYTES_PER_PERIOD));
		assertThat(period(sampler(SERVER))).hasSize(1);
	}

	@Test
	void eachRecordIsCheckedOnceBeforeAnyIsCheckedAgain() {
		hold(1000, HeldRecord.EXCLUSIVE, (i) -> "stock:" + i);
		RecordSampler sampler = sampler(CLUSTER);
		List<HeldRecord> checked = new ArrayList<>();
		for (int i = 0; i < 1000 && checked.size() < 1000; i++) {
			checked.addAll(period(sampler));
		}
		assertThat(checked).hasSize(1000).doesNotHaveDuplicates();
		assertThat(period(sampler)).startsWith(checked.getFirst());
	}

	@Test
	void searchForRecordsThatAreDueIsLimited() {
		hold(10 * RecordSampler.EXAMINED_PER_PERIOD, HeldRecord.EXCLUSIVE, (i) -> "stock:" + i);
		List<HeldRecord> examined = new ArrayList<>();
		sampler(SERVER).startPeriod((record) -> !examined.add(record));
		assertThat(examined).hasSize(RecordSampler.EXAMINED_PER_PERIOD);
		assertThat(this.samples.getLast()).isEmpty();
	}

	@Test
	void nextSampleWaitsForTheRepliesEvenIfTheyAreFailures() {
		hold(1, HeldRecord.EXCLUSIVE, (_) -> "stock");
		RecordSampler sampler = sampler(SERVER);
		this.replies = new CompletableFuture<>();
		period(sampler);
		period(sampler);
		assertThat(this.samples).hasSize(1);
		this.replies.completeExceptionally(new IllegalStateException());
		period(sampler);
		assertThat(this.samples).hasSize(2);
	}

}
