package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.operation.AcquireOperation;
import io.distributedlock.store.redis.operation.RecoveryOperations;
import io.distributedlock.store.redis.operation.RenewOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Which replies confirm a held lock for a commit (rule R20).
 */
class CommitConfirmationsTests extends KeeperFixture {

	private static final long VALIDITY = PrimaryTracker.CONFIRMATION_VALIDITY.toNanos();

	private static final LockKey KEY = LockKey.of("stock");

	private final RecordKeeper keeper = this.context.createKeeper(() -> true, TIMEOUT);

	private final CommitConfirmations commits = this.keeper.commits();

	private final List<String> lost = new ArrayList<>();

	@BeforeEach
	void start() {
		this.keeper.onLostRecord((id, _) -> this.lost.add(id));
		meet("a");
	}

	/** Returns a record that the visits of the current primary do not confirm. */
	private HeldRecord ofFormerPrimary(char kind) {
		HeldRecord record = hold(KEY.id(), kind, System.nanoTime(), TTL);
		record.primary = "former";
		return record;
	}

	private void assertConfirmedFromTheRequest(AttemptId attempt, Runnable request) {
		long before = System.nanoTime();
		request.run();
		long after = System.nanoTime();
		serve();
		this.records.get(attempt).primary = "former";
		assertThat(this.commits.isConfirmed(attempt, before + VALIDITY - 1)).isTrue();
		assertThat(this.commits.isConfirmed(attempt, after + VALIDITY)).isFalse();
	}

	@Test
	void acquisitionAndItsRepetitionConfirm() {
		AttemptId attempt = AttemptId.random();
		reply("LEASE stock", "G", "G");
		for (int i = 0; i < 2; i++) {
			assertConfirmedFromTheRequest(attempt, () -> this.dispatcher.submit(new AcquireOperation(this.context,
					new AcquireCommand(KEY, attempt, TTL, 1, false, TIMEOUT), false, deadline())));
		}
	}

	@Test
	void renewalConfirms() {
		HeldRecord record = hold(KEY.id());
		assertConfirmedFromTheRequest(record.attempt, () -> this.dispatcher.submit(new RenewOperation(this.context,
				new RenewCommand(KEY, record.attempt, TTL, TIMEOUT), false, deadline())));
	}

	@Test
	void checkConfirms() {
		HeldRecord record = hold(KEY.id());
		assertConfirmedFromTheRequest(record.attempt,
				() -> this.dispatcher.submit(new RecoveryOperations(this.context).check(record, deadline())));
	}

	@Test
	void lateReplyDoesNotShortenAConfirmation() {
		HeldRecord record = ofFormerPrimary(HeldRecord.EXCLUSIVE);
		long end = System.nanoTime() + VALIDITY;
		record.confirmed(end);
		record.confirmed(end - 1);
		assertThat(this.commits.isConfirmed(record.attempt, end - 1)).isTrue();
		assertThat(this.commits.isConfirmed(record.attempt, end)).isFalse();
	}

	@Test
	void visitConfirmsOnlyTheRecordsThatItsPrimaryHad() {
		HeldRecord record = hold("other");
		HeldRecord former = ofFormerPrimary(HeldRecord.EXCLUSIVE);
		long sentAt = System.nanoTime();
		this.primaries.reported(0, new ServerReport(TIME, 0, "a", 0, "", ""), sentAt, sentAt + VALIDITY / 2);
		assertThat(this.commits.isConfirmed(record.attempt, sentAt + VALIDITY - 1)).isTrue();
		assertThat(this.commits.isConfirmed(record.attempt, sentAt + VALIDITY)).isFalse();
		assertThat(this.commits.isConfirmed(former.attempt, sentAt)).isFalse();
	}

	@Test
	void serverThatCannotBeIdentifiedIsExempt() {
		HeldRecord record = ofFormerPrimary(HeldRecord.EXCLUSIVE);
		this.primaries.unidentifiable("no INFO");
		assertThat(this.commits.isConfirmed(record.attempt, deadline())).isTrue();
	}

	@Test
	void lockWithoutARecordIsNeverConfirmed() {
		AttemptId attempt = AttemptId.random();
		assertThat(this.commits.request(attempt, System.nanoTime())).isCompleted();
		assertThat(this.commits.isConfirmed(attempt, System.nanoTime())).isFalse();
		assertThat(serve()).isEmpty();
	}

	@Test
	void manyCommitsShareOneVisit() {
		long now = System.nanoTime();
		List<CompletableFuture<?>> requests = new ArrayList<>();
		for (int i = 0; i < 10_000; i++) {
			HeldRecord record = hold("stock:" + i);
			requests.add(this.commits.request(record.attempt, now + i * CommitConfirmations.VISIT_INTERVAL));
		}
		assertThat(serve()).containsExactly(VISIT);
		assertThat(requests).allMatch(CompletableFuture::isDone);
	}

	@Test
	void failedVisitIsRepeatedOnlyAfterAnInterval() {
		AttemptId attempt = hold(KEY.id()).attempt;
		long now = System.nanoTime();
		CompletableFuture<?> request = this.commits.request(attempt, now);
		this.transport.take().callback().accept(null, new IllegalStateException("The connection is closed"));
		assertThat(request).isCompletedExceptionally();
		this.commits.request(attempt, now + CommitConfirmations.VISIT_INTERVAL - 1);
		assertThat(serve()).isEmpty();
		this.commits.request(attempt, now + CommitConfirmations.VISIT_INTERVAL);
		assertThat(serve()).startsWith(VISIT);
	}

	@ParameterizedTest
	@CsvSource({ "w, RENEW, l", "+, SHARE_RENEW, mlho" })
	void recordOfAFormerPrimaryIsRenewedForTheTimeThatItHasLeft(char kind, LockScript script, String keyTypes) {
		HeldRecord record = ofFormerPrimary(kind);
		long start = System.nanoTime();
		CompletableFuture<?> request = this.commits.request(record.attempt, start);
		serve(this.transport.take());
		ScriptCall write = this.transport.take();
		assertThat(write.script()).isEqualTo(script);
		assertThat(write.keys()).map((key) -> key.substring(5, 6)).containsExactly(keyTypes.split(""));
		assertThat(Duration.ofMillis(Long.parseLong(write.arguments().getFirst().substring(AttemptId.TEXT_LENGTH))))
			.isBetween(TTL.dividedBy(2), TTL);
		assertThat(request).isNotDone();
		serve(write);
		assertThat(request).isCompleted();
		assertThat(this.commits.isConfirmed(record.attempt, start + VALIDITY - 1)).isTrue();
	}

	@Test
	void requestGoesToTheBucketOfTheLockAndItsWriteWaitsForReplicas() {
		RedisDialect dialect = this.primaries.dialect().onShards();
		Primaries cluster = new Primaries(dialect, "nowhere", "jvm-1", new Replication(
				new ReplicaRule(1, Duration.ofSeconds(1)), this.transport, dialect, new PrimaryTracker(), null));
		try (Dispatcher sender = new Dispatcher(this.transport, cluster, new Heartbeat(this.transport, TIMEOUT))) {
			StoreContext store = new StoreContext(cluster, "nowhere", StoreOptions.defaults(), () -> true, sender,
					true);
			HeldRecord record = hold(KEY.id());
			store.records().add(record, "former", System.nanoTime(), TTL);
			store.createKeeper(() -> true, TIMEOUT).commits().request(record.attempt, System.nanoTime());
			ScriptCall visit = this.transport.take();
			assertThat(visit.keys()).contains(Ascii.text(dialect.layout().server(dialect.layout().bucket(KEY.id()))));
			serve(visit);
			assertThat(this.transport.take().waiting().deadline() - System.nanoTime()).isPositive();
		}
	}

	@ParameterizedTest
	@CsvSource({ "a, 0-16383, true", "a, '', false", "b, 0-16383, false" })
	void oneVisitConfirmsAllBucketsThatAClusterNodeLists(String node, String slots, boolean confirmed) {
		RedisDialect dialect = this.primaries.dialect().onShards();
		Primaries cluster = new Primaries(dialect, "nowhere", "jvm-1",
				new Replication(ReplicaRule.NONE, this.transport, dialect, new PrimaryTracker(), null));
		long now = System.nanoTime();
		for (int bucket = 0; bucket < dialect.layout().buckets(); bucket++) {
			cluster.reported(bucket, new ServerReport(TIME, 0, "a", 0, "", ""), now - VALIDITY, now);
		}
		try (Dispatcher sender = new Dispatcher(this.transport, cluster, new Heartbeat(this.transport, TIMEOUT))) {
			StoreContext store = new StoreContext(cluster, "nowhere", StoreOptions.defaults(), () -> true, sender,
					true);
			CommitConfirmations confirmations = store.createKeeper(() -> true, TIMEOUT).commits();
			List<HeldRecord> held = IntStream.range(0, 20_000).mapToObj((i) -> hold("stock:" + i)).toList();
			held.forEach((record) -> store.records().add(record, "a", now, TTL));
			long before = System.nanoTime();
			held.forEach((record) -> confirmations.request(record.attempt, before));
			ScriptCall visit = this.transport.take();
			assertThat(this.transport.hasCalls()).isFalse();
			assertThat(visit.keys()).first().asString().endsWith(":mark");
			visit.reply("!" + TIME + ",0," + node + ",0,\nY" + slots);
			AttemptId last = held.getLast().attempt;
			assertThat(confirmations.isConfirmed(last, before + VALIDITY - 1)).isEqualTo(confirmed);
			assertThat(confirmations.isConfirmed(last, System.nanoTime() + VALIDITY)).isFalse();
			assertThat(this.transport.hasCalls()).as("writes").isEqualTo(!confirmed);
			cluster.reported(7, new ServerReport(TIME, 0, "other", 0, "", ""), now, now);
			assertThat(List.of(6, 7)).map(cluster::representative).containsExactly(0, 7);
		}
	}

	@Test
	void visitHasTimeToComplete() {
		CompletableFuture<?> request = this.commits.request(hold(KEY.id()).attempt, System.nanoTime());
		this.dispatcher.start();
		// The second timeout follows a complete check of all deadlines.
		for (int i = 0; i < 2; i++) {
			assertThat(this.keeper.visit(0, System.nanoTime()).handle((_, failure) -> failure)).succeedsWithin(TIMEOUT);
		}
		assertThat(request).isNotDone();
	}

	@Test
	void missingRecordIsReportedIfItCannotBeRestored() {
		HeldRecord record = ofFormerPrimary(HeldRecord.EXCLUSIVE);
		reply("RENEW stock", "N");
		reply("RECOVER stock", "M");
		this.commits.request(record.attempt, System.nanoTime());
		assertThat(serve()).containsExactly(VISIT, "RENEW stock", "RECOVER stock");
		assertThat(this.lost).containsExactly("stock");
	}

	@Test
	void failedWriteNeitherConfirmsNorLosesTheLock() {
		HeldRecord record = ofFormerPrimary(HeldRecord.EXCLUSIVE);
		reply("RENEW stock", ERROR);
		CompletableFuture<?> request = this.commits.request(record.attempt, System.nanoTime());
		serve();
		assertThat(request).isCompletedExceptionally();
		assertThat(this.commits.isConfirmed(record.attempt, System.nanoTime())).isFalse();
		assertThat(this.lost).isEmpty();
	}

	private static long deadline() {
		return System.nanoTime() + TIMEOUT.toNanos();
	}

}
