package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class RecordKeeperTests extends KeeperFixture {

	private static final long PERIOD = Duration.ofMillis(250).toNanos();

	private boolean connected = true;

	private final RecordKeeper keeper = this.context.createKeeper(() -> this.connected, TIMEOUT);

	private final List<String> lost = new ArrayList<>();

	/** Ahead of the real time, so that a record is due for a check even after a reply. */
	private long now = System.nanoTime() + Duration.ofMinutes(5).toNanos();

	@BeforeEach
	void start() {
		this.keeper.onLostRecord((id, attempt) -> this.lost.add(id + " " + attempt));
		meet("a");
		this.primaries.started();
		tick();
	}

	private List<String> tick() {
		this.keeper.tick(this.now);
		return serve();
	}

	/** Lets a period elapse, and returns its operations other than visits. */
	private List<String> period() {
		this.now += PERIOD;
		return withoutVisits(tick());
	}

	private static List<String> withoutVisits(List<String> operations) {
		return operations.stream().filter((operation) -> !operation.equals(VISIT)).toList();
	}

	/** Returns a record for which no period has a check. */
	private HeldRecord justRenewed(String id) {
		HeldRecord record = hold(id);
		record.foundAt = this.now + TIMEOUT.toNanos();
		return record;
	}

	private void assertLost(HeldRecord record) {
		assertThat(this.lost).containsExactly(record.id + " " + record.attempt);
		assertThat(this.records.contains(record)).isFalse();
	}

	@Test
	void idleStoreVisitsOncePerHeartbeat() {
		long heartbeat = Heartbeat.PERIOD.toNanos();
		assertThat(this.keeper.tick(this.now + heartbeat - 1)).isOne();
		assertThat(serve()).isEmpty();
		assertThat(this.keeper.tick(this.now + heartbeat)).isEqualTo(heartbeat);
		assertThat(serve()).containsExactly(VISIT);
	}

	@Test
	void reconnectionCausesAVisitNowAndAnotherShortlyAfterwards() {
		long start = System.nanoTime();
		this.keeper.reconnected();
		long end = System.nanoTime();
		assertThat(serve()).containsExactly(VISIT);
		this.keeper.tick(start + 2 * PERIOD - 1);
		assertThat(serve()).isEmpty();
		this.keeper.tick(end + 2 * PERIOD);
		assertThat(serve()).containsExactly(VISIT);
	}

	@Test
	void newKeeperWaitsForTheFirstHeartbeat() {
		long start = System.nanoTime();
		this.context.createKeeper(() -> true, TIMEOUT).tick(start);
		assertThat(serve()).isEmpty();
	}

	@Test
	void periodicWorkRunsOncePerPeriodWhileARecordIsHeld() {
		hold("stock");
		assertThat(this.keeper.tick(this.now)).isEqualTo(PERIOD);
		assertThat(serve()).containsExactly(VISIT, "CHECK stock");
		assertThat(this.keeper.tick(this.now + PERIOD - 1)).isOne();
		assertThat(serve()).isEmpty();
		assertThat(period()).containsExactly("CHECK stock");
		assertThat(this.lost).isEmpty();
	}

	@Test
	void checkNamesTheKindAndTheAttempt() {
		HeldRecord record = hold("stock", HeldRecord.PERMIT, System.nanoTime(), TTL);
		this.keeper.tick(this.now);
		this.transport.take();
		assertThat(this.transport.take().arguments()).containsExactly("8", "+" + record.attempt);
	}

	@ParameterizedTest
	@CsvSource({ "a, CHECK stock", "b, RECOVER stock" })
	void replyThatFindsARecordPostponesItsNextCheck(String primary, String operation) {
		HeldRecord record = hold("stock", HeldRecord.EXCLUSIVE, System.nanoTime() - 2 * PERIOD, TTL);
		meet(primary);
		long start = System.nanoTime();
		assertThat(period()).containsExactly(operation);
		assertThat(record.foundAt - start).isNotNegative();
	}

	@Test
	void recordThatWasJustRenewedIsNotChecked() {
		hold("recent").foundAt = this.now - PERIOD * 3 / 2;
		hold("older").foundAt = this.now - PERIOD * 3 / 2 - 1;
		assertThat(tick()).containsExactly(VISIT, "CHECK older");
	}

	@Test
	void eachPeriodChecksManyRecordsWithOneSmallCall() {
		for (int i = 0; i < 100_000; i++) {
			hold("stock:" + i);
		}
		this.keeper.tick(this.now);
		assertThat(serve(this.transport.take())).containsExactly(VISIT);
		ScriptCall check = this.transport.take();
		assertThat(this.transport.hasCalls()).isFalse();
		assertThat(String.join("", check.keys()) + String.join("", check.arguments()))
			.hasSizeBetween(RecordSampler.BYTES_PER_PERIOD / 3, RecordSampler.BYTES_PER_PERIOD);
		assertThat(period()).as("before the reply").isEmpty();
		List<String> checked = serve(check);
		assertThat(period()).isNotEmpty().doesNotContainAnyElementsOf(checked);
	}

	@Test
	void expiredRecordsAreDiscardedAlthoughTheChecksAreStalled() {
		hold("stock");
		this.keeper.tick(this.now);
		this.transport.take();
		this.transport.take();
		for (int i = 0; i < 10 * HeldRecords.SWEPT_PER_CALL; i++) {
			hold("expired:" + i, HeldRecord.EXCLUSIVE, this.now - TTL.toNanos(), TTL);
		}
		period();
		assertThat(9 * HeldRecords.SWEPT_PER_CALL + 2 - this.records.all().size()).isBetween(0, 1);
		IntStream.range(0, 10).forEach((_) -> period());
		assertThat(this.records.all()).hasSize(1);
	}

	@Test
	void recordsOfTheReplacedShardAreRestoredFirst() {
		Primaries cluster = new Primaries(this.primaries.dialect().onShards(), "nowhere", "jvm-1",
				this.primaries.replication());
		try (Dispatcher sender = new Dispatcher(this.transport, cluster, new Heartbeat(this.transport, TIMEOUT))) {
			StoreContext store = new StoreContext(cluster, "nowhere", StoreOptions.defaults(), () -> true, sender,
					true);
			for (int i = 0; i < 20; i++) {
				HeldRecord record = justRenewed("stock:" + i);
				store.records().add(record, (i == 7) ? "a" : "other", this.now, TTL);
			}
			int bucket = cluster.dialect().layout().bucket("stock:7");
			cluster.reported(bucket, new ServerReport(TIME, 0, "a", 0, "", ""), this.now, this.now);
			cluster.started();
			cluster.reported(bucket, new ServerReport(TIME, 0, "b", 0, "", ""), this.now, this.now);
			store.createKeeper(() -> true, TIMEOUT).tick(this.now);
			assertThat(this.transport.take().keys()).anyMatch((key) -> key.endsWith("stock:7"));
		}
	}

	@Test
	void newPrimaryRestoresAllRecordsWithoutWaitingForAPeriod() {
		for (int i = 0; i < 2500; i++) {
			justRenewed("stock:" + i);
		}
		tick();
		meet("b");
		assertThat(tick()).hasSize(2500).doesNotHaveDuplicates().allMatch((name) -> name.startsWith("RECOVER stock"));
		assertThat(this.records.all()).hasSize(2500).allMatch((record) -> "b".equals(record.primary));
		assertThat(tick()).isEmpty();
		assertThat(this.lost).isEmpty();
	}

	@Test
	void manyRecordsAreRestoredInPortions() {
		for (int i = 0; i < 100_000; i++) {
			justRenewed("stock:" + i);
		}
		meet("b");
		Set<String> restored = new HashSet<>();
		while (restored.size() < 100_000) {
			List<String> portion = withoutVisits(tick());
			assertThat(portion).hasSize(Math.min(RecordKeeper.CONFIRMATIONS_IN_FLIGHT, 100_000 - restored.size()));
			assertThat(restored.addAll(portion)).isTrue();
		}
		assertThat(withoutVisits(tick())).isEmpty();
	}

	@Test
	void restorationIsLimitedByThePauseAndByTheDeadlineOfTheHolder() {
		HeldRecord record = justRenewed("stock");
		record.lastToken = 9;
		tick();
		meet("b");
		long start = System.nanoTime();
		this.context.clock(0).reset(TIME, start);
		this.keeper.tick(this.now);
		long end = System.nanoTime();
		List<String> arguments = this.transport.take().arguments();
		String prefix = "w" + record.attempt + "%016d%016da".formatted(7, 9);
		assertThat(arguments).hasSize(4);
		assertThat(arguments.get(2)).startsWith(prefix);
		String times = arguments.get(2).substring(prefix.length());
		assertThat(record.restorableUntil - Duration.ofMillis(1500).toNanos()).isBetween(start, end);
		assertThat(Long.parseLong(times.substring(0, 16))).isEqualTo(this.context.clock(0).at(record.restorableUntil));
		assertThat(Long.parseLong(times.substring(16)) - 1).isBetween(record.remaining(end) / 1_000_000,
				record.remaining(start) / 1_000_000);
	}

	@Test
	void expiredRecordIsNeitherRestoredNorReported() {
		hold("stock", HeldRecord.EXCLUSIVE, System.nanoTime() - TTL.toNanos(), TTL);
		meet("b");
		assertThat(period()).isEmpty();
		assertThat(this.records.all()).isEmpty();
		assertThat(this.lost).isEmpty();
	}

	@Test
	void recordIsDiscardedAtItsDeadline() {
		hold("stock", HeldRecord.EXCLUSIVE, this.now - TTL.toNanos(), TTL);
		assertThat(withoutVisits(tick())).isEmpty();
		assertThat(this.records.all()).isEmpty();
	}

	@Test
	void missingRecordIsReportedOnceIfItCannotBeRestored() {
		HeldRecord record = hold("stock");
		hold("other");
		reply("CHECK stock", "M");
		reply("RECOVER stock", "M");
		assertThat(period()).containsExactlyInAnyOrder("CHECK stock", "CHECK other", "RECOVER stock");
		assertThat(period()).containsExactly("CHECK other");
		assertLost(record);
	}

	@Test
	void missingRecordIsNotReportedIfItIsRestored() {
		HeldRecord record = hold("stock");
		reply("CHECK stock", "M");
		assertThat(period()).containsExactly("CHECK stock", "RECOVER stock");
		assertThat(this.records.contains(record)).isTrue();
		assertThat(this.lost).isEmpty();
	}

	@Test
	void severalMissingRecordsCauseOneCheckOfAllRecords() {
		hold("other");
		justRenewed("renewed");
		for (String id : List.of("first", "second")) {
			hold(id);
			reply("CHECK " + id, "M");
			reply("RECOVER " + id, "M");
		}
		period();
		assertThat(period()).contains("RECOVER other").doesNotContain("RECOVER renewed");
		assertThat(period()).doesNotContain("RECOVER other");
	}

	@Test
	void unidentifiableServerIsOnlyChecked() {
		HeldRecord record = hold("stock");
		this.primaries.unidentifiable("no INFO");
		reply("CHECK stock", "M", "M");
		assertThat(tick()).containsExactly("CHECK stock", "CHECK stock");
		assertLost(record);
	}

	@Test
	void failedCheckIsNoLoss() {
		hold("stock");
		reply("CHECK stock", ERROR);
		assertThat(period()).containsExactly("CHECK stock");
		assertThat(this.lost).isEmpty();
	}

	@Test
	void failedCheckOfARecordWithAnUnknownPrimaryIsRepeated() {
		justRenewed("stock").primary = null;
		meet("b");
		reply("CHECK stock", ERROR);
		assertThat(period()).containsExactly("CHECK stock");
		assertThat(period()).startsWith("CHECK stock");
	}

	@Test
	void failedRestorationIsRepeatedUntilItHasAResult() {
		justRenewed("stock");
		meet("b");
		reply("RECOVER stock", ERROR, ERROR);
		for (int i = 0; i < 3; i++) {
			assertThat(period()).containsExactly("RECOVER stock");
		}
		assertThat(period()).doesNotContain("RECOVER stock");
		assertThat(this.lost).isEmpty();
	}

	@Test
	void restorationInProgressSuspendsChecksAndRepetitions() {
		hold("stock");
		meet("b");
		reply("RECOVER stock", ERROR);
		assertThat(period()).containsExactly("RECOVER stock");
		meet("c");
		this.keeper.tick(this.now);
		ScriptCall restoration = this.transport.take();
		assertThat(period()).isEmpty();
		serve(restoration);
		assertThat(period()).containsExactly("CHECK stock");
	}

	@Test
	void checkThatOverlapsARestorationStartsNoSecondOne() {
		hold("stock");
		reply("CHECK stock", "M");
		this.keeper.tick(this.now);
		meet("b");
		this.keeper.tick(this.now);
		assertThat(serve()).containsExactly(VISIT, "CHECK stock", "RECOVER stock");
	}

	@Test
	void forcedReleaseIsRepeatedImmediatelyOnlyIfTheRecordHasACopy() {
		this.keeper.revoked(hold("first").attempt);
		assertThat(serve()).isEmpty();
		this.primaries.reported(0, new ServerReport(TIME, 0, "a", 0, "volatile-lru", ""), this.now, this.now);
		this.keeper.revoked(AttemptId.random());
		this.keeper.revoked(hold("second").attempt);
		assertThat(serve()).containsExactly("LEASE second");
	}

	@Test
	void recordThatIsReleasedDuringItsCheckIsNotRestored() {
		HeldRecord record = hold("stock");
		reply("CHECK stock", "M");
		this.keeper.tick(this.now);
		this.records.remove(record);
		assertThat(serve()).containsExactly(VISIT, "CHECK stock");
		assertThat(this.lost).isEmpty();
	}

	@Test
	void recordThatIsBeingDowngradedIsNotReported() {
		HeldRecord record = justRenewed("stock");
		record.downgrading = true;
		meet("b");
		reply("RECOVER stock", "M");
		assertThat(period()).containsExactly("RECOVER stock");
		assertThat(this.records.contains(record)).isTrue();
		assertThat(this.lost).isEmpty();
	}

	@Test
	void releaseDuringARestorationIsRepeatedAfterItsDeadline() {
		HeldRecord record = justRenewed("stock");
		tick();
		meet("b");
		this.keeper.tick(this.now);
		ScriptCall restoration = this.transport.take();
		// The real deadline could elapse while the machine pauses.
		record.restorableUntil = this.now + 2 * PERIOD;
		this.keeper.revoked(record.attempt);
		reply("RECOVER stock", "M");
		serve(restoration);
		assertThat(period()).isEmpty();
		assertThat(period()).containsExactly("LEASE stock");
		assertThat(period()).isEmpty();
		assertThat(this.lost).isEmpty();
	}

	@Test
	void newPrimaryReceivesTheRecentReleasesOfEachKind() {
		this.keeper.revoked(hold("exclusive").attempt);
		this.keeper.revoked(hold("read", HeldRecord.READER, System.nanoTime(), TTL).attempt);
		this.keeper.revoked(hold("permit", HeldRecord.PERMIT, System.nanoTime(), TTL).attempt);
		assertThat(period()).isEmpty();
		meet("b");
		assertThat(period()).containsExactly("LEASE exclusive", "SHARE_RELEASE read", "SHARE_RELEASE permit");
	}

	@Test
	void releaseIsNotRepeatedIfItsAttemptHoldsTheLockAgain() {
		HeldRecord record = justRenewed("stock");
		this.records.released(record);
		meet("b");
		assertThat(period()).containsExactly("RECOVER stock");
	}

	@Test
	void detachedLockIsRestoredAndNotReleased() {
		this.keeper.detach(hold("stock").attempt);
		meet("b");
		assertThat(period()).containsExactly("RECOVER stock");
	}

	@Test
	void detachSendsNothingToAnEvictingServer() {
		this.primaries.reported(0, new ServerReport(TIME, TIME + 1, "a", 0, "volatile-lru", ""), this.now, this.now);
		this.keeper.detach(hold("stock").attempt);
		assertThat(serve()).isEmpty();
	}

	@Test
	void disconnectedStoreSendsNothingAndRestoresLater() {
		hold("stock");
		meet("b");
		this.connected = false;
		this.now += Heartbeat.PERIOD.toNanos();
		assertThat(tick()).isEmpty();
		this.connected = true;
		assertThat(tick()).containsExactly("RECOVER stock");
	}

	@Test
	void backgroundOperationsHaveTimeToComplete() {
		long start = System.nanoTime();
		this.keeper.revoked(hold("released").attempt);
		meet("b");
		this.keeper.tick(start);
		hold("held", HeldRecord.EXCLUSIVE, start - 2 * PERIOD, TTL);
		this.keeper.tick(System.nanoTime());
		List<ScriptCall> calls = Stream.generate(this.transport::take).limit(3).toList();
		this.dispatcher.start();
		// The second timeout follows a complete check of all deadlines.
		for (int i = 0; i < 2; i++) {
			assertThat(this.keeper.visit(0, start).handle((report, failure) -> failure)).succeedsWithin(TIMEOUT);
		}
		boolean open = calls.stream().allMatch((call) -> call.wanted().getAsBoolean());
		boolean machinePaused = System.nanoTime() - start >= Duration.ofMillis(1500).toNanos();
		assertThat(open || machinePaused).isTrue();
	}

	@Test
	void visitReturnsTheReport() {
		var visit = this.keeper.visit(0, System.nanoTime() + TIMEOUT.toNanos());
		serve();
		assertThat(visit).isCompletedWithValueMatching((report) -> report.id().equals("a"));
	}

	@Test
	void notificationsReachTheKeeperAndTheEngine() {
		List<String> received = new ArrayList<>();
		List<Runnable> outageCallbacks = new ArrayList<>();
		KeeperSignals signals = new KeeperSignals(new RecordingReceiver(received),
				(action) -> action.accept(this.keeper), outageCallbacks::add);
		HeldRecord record = hold("stock");
		signals.reserved("stock", record.attempt);
		signals.revoked("stock", record.attempt);
		signals.resumed();
		assertThat(received).containsExactly("reserved stock", "revoked stock");
		outageCallbacks.forEach(Runnable::run);
		assertThat(received).containsExactly("reserved stock", "revoked stock", "resumed");
		assertThat(this.records.all()).isEmpty();
		assertThat(serve()).containsExactly(VISIT);
	}

	private record RecordingReceiver(List<String> received) implements SignalReceiver {

		@Override
		public void reserved(String keyId, AttemptId attempt) {
			this.received.add("reserved " + keyId);
		}

		@Override
		public void revoked(String keyId, AttemptId attempt) {
			this.received.add("revoked " + keyId);
		}

		@Override
		public void resumed() {
			this.received.add("resumed");
		}

	}

}
