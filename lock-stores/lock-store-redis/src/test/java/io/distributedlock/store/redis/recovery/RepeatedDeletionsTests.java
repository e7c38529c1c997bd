package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance repeats its deletions after the pause of a new primary (rule R18).
 */
class RepeatedDeletionsTests extends KeeperFixture {

	private static final Duration LONG_PAUSE = Duration.ofHours(1);

	private final RecordKeeper keeper = this.context.createKeeper(() -> true, TIMEOUT);

	private long now = System.nanoTime() + Duration.ofMinutes(5).toNanos();

	@BeforeEach
	void start() {
		pause(Duration.ZERO);
		meet("a");
		this.primaries.started();
	}

	private void tick() {
		this.now += Duration.ofMillis(250).toNanos();
		this.keeper.tick(this.now);
	}

	private List<String> period() {
		tick();
		return serve().stream().filter((operation) -> !operation.equals(VISIT)).toList();
	}

	private void released(String id) {
		this.keeper.deletions().add(new Deletion.Release(LockKey.of(id), AttemptId.random()), this.now);
	}

	@Test
	void eachKindIsRepeatedOnceOnEachNewPrimaryWithTheNewestFirst() {
		released("released");
		this.keeper.deletions().add(new Deletion.ForcedRelease(LockKey.of("forced"), 7), this.now);
		this.keeper.deletions().add(new Deletion.Clearing(LockKey.of("cleared"), ""), this.now);
		for (String primary : List.of("b", "c")) {
			assertThat(period()).isEmpty();
			meet(primary);
			assertThat(period()).containsExactly("CLEAR_KEPT_KEY cleared", "FORCE_RELEASE forced", "LEASE released");
		}
		assertThat(this.keeper.deletions().isIdle()).isTrue();
	}

	@Test
	void deletionDuringThePauseIsRepeatedAfterIt() {
		pause(LONG_PAUSE);
		meet("b");
		period();
		released("stock");
		assertThat(period()).isEmpty();
		this.keeper.deletions().sendDue(this.now, this.now);
		assertThat(this.transport.hasCalls()).isFalse();
		pause(Duration.ZERO);
		this.now += LONG_PAUSE.toNanos();
		assertThat(period()).containsExactly("LEASE stock");
	}

	@Test
	void serverDecidesWhetherThePauseHasEnded() {
		released("stock");
		meet("b");
		pause(Duration.ofSeconds(1));
		assertThat(period()).isEmpty();
		pause(Duration.ZERO);
		assertThat(period()).containsExactly("LEASE stock");
	}

	@Test
	void onlyAFailedDeletionIsRepeated() {
		released("stock");
		released("other");
		meet("b");
		reply("LEASE stock", ERROR);
		assertThat(period()).containsExactly("LEASE other", "LEASE stock");
		assertThat(period()).containsExactly("LEASE stock");
		assertThat(period()).isEmpty();
	}

	@Test
	void deletionIsRepeatedIfTheVisitFails() {
		released("stock");
		meet("b");
		this.keeper.deletions().primaryChanged();
		this.keeper.deletions().sendDue(this.now, this.now);
		this.transport.take().reply("?no reply");
		assertThat(serve()).isEmpty();
		assertThat(period()).containsExactly("LEASE stock");
	}

	@Test
	void deletionHasTimeToComplete() {
		released("stock");
		meet("b");
		tick();
		this.dispatcher.start();
		// The second timeout follows a complete check of all deadlines.
		for (int i = 0; i < 2; i++) {
			assertThat(this.keeper.visit(0, System.nanoTime()).handle((report, failure) -> failure))
				.succeedsWithin(TIMEOUT);
		}
		assertThat(this.keeper.deletions().isIdle()).isFalse();
		assertThat(serve()).contains("LEASE stock");
	}

	@Test
	void nothingIsRememberedIfTheServerCannotBeIdentified() {
		this.primaries.unidentifiable("no INFO");
		released("stock");
		meet("b");
		assertThat(period()).isEmpty();
	}

	@Test
	void manyDeletionsNeedLimitedMemoryAndAreSentOnePortionAtATime() {
		int capacity = RecordsWithoutHolder.CAPACITY;
		IntStream.range(0, 10 * capacity).forEach((i) -> released("stock" + i));
		meet("b");
		tick();
		List<String> repeated = new ArrayList<>(period());
		assertThat(repeated).hasSize(RepeatedDeletions.PER_PERIOD);
		for (int i = 0; i < capacity / RepeatedDeletions.PER_PERIOD; i++) {
			repeated.addAll(period());
		}
		assertThat(repeated).hasSize(capacity).contains("LEASE stock" + 9 * capacity);
	}

}
