package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class HeldRecordsTests extends KeeperFixture {

	private final long now = System.nanoTime();

	private final HeldRecord record = hold("stock", HeldRecord.EXCLUSIVE, this.now, TTL);

	@Test
	void deadlineCountsFromTheSendTimeAndNeverDecreases() {
		this.record.prolong(this.now + 5, TTL);
		this.record.prolong(this.now + 6, Duration.ofSeconds(1));
		assertThat(this.record.remaining(this.now)).isEqualTo(TTL.toNanos() + 5);
		assertThat(this.record.foundAt).isEqualTo(this.now + 6);
	}

	@Test
	void repeatedGrantProlongsTheKnownRecord() {
		this.records.add(grantedAgain(this.record.firstToken), "b", this.now + 5, TTL);
		assertThat(this.records.all()).containsExactly(this.record);
		assertThat(this.record.remaining(this.now)).isEqualTo(TTL.toNanos() + 5);
	}

	@Test
	void grantWithANewTokenReplacesTheRecordOfItsAttempt() {
		HeldRecord successor = grantedAgain(this.record.firstToken + 1);
		this.records.add(successor, "b", this.now, TTL);
		assertThat(this.records.contains(this.record)).isFalse();
		assertThat(this.records.remove(this.record)).isFalse();
		assertThat(this.records.get(this.record.attempt)).isSameAs(successor);
		assertThat(successor.primary).isEqualTo("b");
	}

	private HeldRecord grantedAgain(long token) {
		return new HeldRecord("stock", HeldRecord.EXCLUSIVE, this.record.attempt, token, this.now);
	}

	@Test
	void onlyTheLatestReleasesAreRemembered() {
		List<HeldRecord> released = IntStream.range(0, HeldRecords.RECENT_RELEASES + 10)
			.mapToObj((i) -> hold("stock:" + i))
			.toList();
		released.forEach(this.records::released);
		assertThat(this.records.recentReleases(this.now)).hasSize(HeldRecords.RECENT_RELEASES)
			.doesNotHaveDuplicates()
			.doesNotContainAnyElementsOf(released.subList(0, 10));
	}

	@Test
	void releaseIsRememberedUntilItsRecordWouldHaveExpired() {
		this.records.released(null);
		this.records.released(this.record);
		assertThat(this.records.recentReleases(this.now + TTL.toNanos() - 1)).containsExactly(this.record);
		assertThat(this.records.recentReleases(this.now + TTL.toNanos())).isEmpty();
	}

	@Test
	void releaseDuringARestorationIsRepeatedOnceAfterItsDeadline() {
		long deadline = this.now + TIMEOUT.toNanos();
		this.record.restorableUntil = deadline;
		this.records.released(this.records.remove(this.record.attempt));
		assertThat(this.records.takeReleasesToRepeat(deadline - 1)).isEmpty();
		assertThat(this.records.isIdle()).isFalse();
		assertThat(this.records.takeReleasesToRepeat(deadline)).containsExactly(this.record);
		assertThat(this.records.isIdle()).isTrue();
	}

	@Test
	void ordinaryReleaseLeavesNothingToDo() {
		assertThat(this.records.isIdle()).isFalse();
		this.records.released(this.records.remove(this.record.attempt));
		assertThat(this.records.isIdle()).isTrue();
	}

}
