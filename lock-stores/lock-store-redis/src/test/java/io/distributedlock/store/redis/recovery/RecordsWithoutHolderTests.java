package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.operation.ClearKeptKeyOperation;
import io.distributedlock.store.redis.operation.InspectOperation;
import io.distributedlock.store.redis.operation.RecoveryOperations;
import io.distributedlock.store.redis.operation.ReleaseOperation;
import io.distributedlock.store.redis.operation.ShareReleaseOperation;
import io.distributedlock.store.redis.protocol.Ascii;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance restores the detached locks and kept keys that it has written (rule R18).
 */
class RecordsWithoutHolderTests extends KeeperFixture {

	private final RecordKeeper keeper = this.context.createKeeper(() -> true, TIMEOUT);

	/** Ahead of the real time, so that a record is due for a check even after a reply. */
	private long now = System.nanoTime() + Duration.ofMinutes(5).toNanos();

	@BeforeEach
	void start() {
		meet("a");
		this.primaries.started();
	}

	private List<String> period() {
		this.now += Duration.ofMillis(250).toNanos();
		this.keeper.tick(this.now);
		return serve().stream().filter((operation) -> !operation.equals(VISIT)).toList();
	}

	private HeldRecord detach(String id) {
		HeldRecord record = hold(id);
		this.keeper.detach(record.attempt);
		return record;
	}

	private HeldRecord keep(HeldRecord record) {
		release(record, TTL);
		return record;
	}

	private void release(HeldRecord record, Duration keepFor) {
		LockKey key = LockKey.of(record.id);
		this.dispatcher.submit(
				record.isShare() ? ShareReleaseOperation.release(this.context, key, record.attempt, keepFor, this.now)
						: new ReleaseOperation(this.context, new ReleaseCommand(key, record.attempt, keepFor, TIMEOUT),
								this.now));
		serve();
	}

	@Test
	void newPrimaryReceivesDetachedLocksAndKeptKeysAfterTheHeldLocks() {
		detach("detached");
		keep(hold("kept"));
		hold("held");
		meet("b");
		assertThat(period()).startsWith("RECOVER held").hasSize(3).contains("RECOVER detached", "RECOVER kept");
	}

	@Test
	void restorationDistinguishesADetachedLockFromAHeldOne() {
		detach("detached");
		keep(hold("kept"));
		List<HeldRecord> sent = new ArrayList<>(List.of(hold("held")));
		sent.addAll(this.records.withoutHolder().detachedLocks());
		sent.addAll(this.records.withoutHolder().keptKeys());
		for (HeldRecord record : sent) {
			this.dispatcher.sendAlone(new RecoveryOperations(this.context).recover(record, this.now));
		}
		assertThat(sent).map((record) -> this.transport.take().arguments().get(2).charAt(0))
			.containsExactly('w', 'd', 'c');
	}

	@Test
	void keptRecordHasTheKindAndTheTokensOfItsLock() {
		keep(hold("kept"));
		keep(hold("permit", HeldRecord.PERMIT, System.nanoTime(), TTL));
		List<HeldRecord> kept = this.records.withoutHolder().keptKeys();
		assertThat(kept).map((record) -> record.kind).containsExactly(HeldRecord.KEPT, HeldRecord.KEPT_PERMIT);
		assertThat(kept).map(HeldRecord::isShare).containsExactly(false, true);
		assertThat(kept).allMatch((record) -> record.firstToken == 7 && record.lastToken == 7);
		assertThat(this.records.all()).isEmpty();
	}

	@Test
	void recordsAreKeptAlthoughAReplicaHasThem() {
		replicasOnline(1);
		keep(hold("kept"));
		assertThat(period()).containsExactly("CHECK kept");
		assertThat(period()).containsExactly("CHECK kept");
	}

	@Test
	void nothingIsKeptIfTheServerCannotBeIdentified() {
		this.primaries.unidentifiable("no INFO");
		detach("detached");
		keep(hold("kept"));
		assertThat(this.records.isIdle()).isTrue();
	}

	@Test
	void keyThatThisInstanceHasClearedIsNotRestored() {
		keep(hold("cleared"));
		keep(hold("kept"));
		reply("CLEAR_KEPT_KEY cleared", "F");
		this.dispatcher.sendAlone(new ClearKeptKeyOperation(this.context, LockKey.of("cleared"), "", this.now));
		serve();
		meet("b");
		assertThat(period()).containsExactly("RECOVER kept");
	}

	@Test
	void manyKeptKeysDoNotDisplaceADetachedLock() {
		detach("detached");
		for (int i = 0; i < 10 * RecordsWithoutHolder.CAPACITY; i++) {
			keep(hold("kept" + i));
		}
		assertThat(this.records.withoutHolder().keptKeys()).hasSize(RecordsWithoutHolder.CAPACITY);
		for (int i = 0; i < 3; i++) {
			assertThat(period()).startsWith("CHECK detached").hasSizeBetween(32, 64);
		}
	}

	@Test
	void releaseByAnotherInstanceIsNoticed() {
		detach("detached");
		reply("CHECK detached", "M");
		reply("RECOVER detached", "M");
		assertThat(period()).containsExactly("CHECK detached", "RECOVER detached");
		assertThat(this.records.isIdle()).isTrue();
	}

	@Test
	void releasesByAnotherInstanceCauseNoCheckOfAllRecords() {
		hold("held");
		for (String id : List.of("first", "second")) {
			detach(id);
			reply("CHECK " + id, "M");
			reply("RECOVER " + id, "M");
		}
		period();
		assertThat(period()).containsExactly("CHECK held");
	}

	@Test
	void releaseEndsADetachedLockButNotAKeptKey() {
		for (HeldRecord record : List.of(detach("detached"), keep(hold("kept")))) {
			release(record, Duration.ZERO);
		}
		meet("b");
		assertThat(period()).containsExactlyInAnyOrder("LEASE detached", "RECOVER kept");
	}

	@Test
	void recordIsRemovedOnce() {
		HeldRecord record = detach("detached");
		assertThat(this.records.remove(record)).isTrue();
		assertThat(this.records.remove(record)).isFalse();
	}

	@Test
	void renewedLockIsDiscardedLast() {
		HeldRecord renewed = detach("renewed");
		HeldRecord other = detach("other");
		this.records.addWithoutHolder(renewed, this.primaries);
		assertThat(this.records.withoutHolder().detachedLocks()).containsExactly(other, renewed);
	}

	@Test
	void deadlineOfAnInspectedLockCountsFromTheRequest() {
		AttemptId holder = AttemptId.random();
		long start = System.nanoTime();
		this.dispatcher.sendAlone(new InspectOperation(this.context, LockKey.of("report"), holder, "redis", this.now));
		ScriptCall call = this.transport.take();
		long arrived = System.nanoTime();
		String record = "1h" + holder + "%016d".formatted(7).repeat(2) + "jvm-1";
		call.callback()
			.accept(Stream.of("", record, Long.toString(TTL.toMillis()), Long.toString(TIME), "0")
				.map(Ascii::bytes)
				.toList(), null);
		long ttl = TTL.toNanos();
		assertThat(this.records.withoutHolder().detachedLocks()).singleElement()
			.satisfies((remembered) -> assertThat(remembered.remaining(start) - ttl).isBetween(0L, arrived - start));
	}

	@Test
	void manyRecordsNeedLimitedMemoryAndDoNotDelayTheChecksOfHeldLocks() {
		List<HeldRecord> detached = new ArrayList<>();
		for (int i = 0; i < 10 * RecordsWithoutHolder.CAPACITY; i++) {
			detached.add(detach("detached:" + i));
		}
		hold("held");
		assertThat(this.records.withoutHolder().detachedLocks())
			.isEqualTo(detached.subList(9 * RecordsWithoutHolder.CAPACITY, detached.size()));
		for (int i = 0; i < 3; i++) {
			assertThat(period()).startsWith("CHECK held").hasSizeBetween(32, 64);
		}
	}

}
