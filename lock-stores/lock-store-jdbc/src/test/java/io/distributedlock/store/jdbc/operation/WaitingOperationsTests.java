package io.distributedlock.store.jdbc.operation;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.operation.Operation.Lane;
import io.distributedlock.store.jdbc.operation.WaitingOperations.Batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Which operations go out together.
 */
class WaitingOperationsTests {

	private static final Duration PATIENCE = Duration.ofSeconds(5);

	/** The common pool may have only one thread, which a waiting task would occupy. */
	private static final Executor NEW_THREAD = (task) -> new Thread(task).start();

	private final WaitingOperations waiting = new WaitingOperations(4, 1, true);

	@AfterEach
	void close() {
		this.waiting.close();
	}

	@Test
	void aLoneOperationGoesOutAtOnce() throws Exception {
		Operation<?> operation = operation("a");
		this.waiting.add(Lane.ACQUIRE, List.of(operation));
		assertThat(take().operations()).containsExactly(operation);
	}

	@Test
	void whatMeetsGoesOutTogetherInTheOrderOfItsKeys() throws Exception {
		this.waiting.add(Lane.ACQUIRE, List.of(operation("c"), operation("a")));
		this.waiting.add(Lane.ACQUIRE, List.of(operation("b")));
		assertThat(take().operations()).extracting(Operation::id).containsExactly("a", "b", "c");
	}

	@Test
	void twoOperationsOfOneLockNeverShareAStatementAndKeepTheirOrder() throws Exception {
		Operation<?> first = operation("a");
		Operation<?> second = operation("a");
		this.waiting.add(Lane.ACQUIRE, List.of(first, second, operation("b")));
		Batch batch = take();
		assertThat(batch.operations()).contains(first).doesNotContain(second).hasSize(2);
		CompletableFuture<Batch> next = idleThread();
		this.waiting.ended(batch);
		// The thread that ended a batch comes for the next one, and finds what is left.
		this.waiting.add(Lane.RELEASE, List.of(operation("z")));
		List<Operation<?>> left = new ArrayList<>(next.get(5, TimeUnit.SECONDS).operations());
		left.addAll(take().operations());
		assertThat(left).contains(second).hasSize(2);
	}

	@Test
	void oneLookServesAllThatWantTheSameLock() throws Exception {
		Operation<?> first = operation("a");
		Operation<?> second = operation("a");
		this.waiting.add(Lane.LOOK, List.of(first, operation("b"), second));
		assertThat(take().operations()).hasSize(3).startsWith(first, second);
	}

	@Test
	void twoBatchesOfAcquiresAreUnderWayAndWhatComesMeanwhileGathers() throws Exception {
		for (Operation<?> operation : many(2)) {
			this.waiting.add(Lane.ACQUIRE, List.of(operation));
			take();
		}
		this.waiting.add(Lane.ACQUIRE, many(10).subList(2, 10));
		assertThat(this.waiting.take(Duration.ZERO).operations()).isEmpty();
		this.waiting.ended(new Batch(Lane.ACQUIRE, many(1)));
		assertThat(take().operations()).hasSize(8);
	}

	@Test
	void underLightLoadALaneUsesAllConnectionsButOne() throws Exception {
		for (Operation<?> operation : many(3)) {
			this.waiting.add(Lane.RELEASE, List.of(operation));
			assertThat(this.waiting.take(Duration.ZERO).operations()).containsExactly(operation);
		}
		this.waiting.add(Lane.RELEASE, List.of(operation("fourth")));
		assertThat(this.waiting.take(Duration.ZERO).operations()).isEmpty();
		this.waiting.add(Lane.RENEW, List.of(operation("held")));
		assertThat(this.waiting.take(Duration.ZERO).lane()).isEqualTo(Lane.RENEW);
	}

	@Test
	void moreThanABatchHoldsIsLeftForTheNextOne() throws Exception {
		this.waiting.add(Lane.LOOK, many(100));
		Batch first = take();
		assertThat(first.operations()).hasSize(64);
		this.waiting.ended(first);
		assertThat(take().operations()).hasSize(36);
	}

	@Test
	void anOperationThatIsToBeAloneSharesNoBatch() throws Exception {
		List<Operation<?>> many = many(4);
		many.get(0).markAlone();
		many.get(2).markAlone();
		this.waiting.add(Lane.LOOK, many);
		assertThat(take().operations()).containsExactly(many.get(0));
		assertThat(take().operations()).containsExactly(many.get(1), many.get(3));
		assertThat(take().operations()).containsExactly(many.get(2));
	}

	@Test
	void skippedOperationWaitsOnlyWithItsOwnLock() throws Exception {
		Operation<?> skipped = skipped("a");
		this.waiting.add(Lane.LOOK, List.of(operation("b"), skipped, operation("a")));
		Batch batch = take();
		assertThat(batch.operations()).extracting(Operation::id).containsExactly("a", "a");
		assertThat(this.waiting.take(Duration.ZERO).operations()).extracting(Operation::id).containsExactly("b");
	}

	@Test
	void skippedOperationDoesNotOvertakeOlderOnes() throws Exception {
		this.waiting.add(Lane.LOOK, many(10));
		this.waiting.add(Lane.LOOK, List.of(skipped("a")));
		assertThat(take().operations()).hasSize(11);
	}

	@Test
	void mostUrgentSkippedOperationWaitsAloneAndDelaysNoBacklog() throws Exception {
		Operation<?> urgent = skipped("z");
		this.waiting.add(Lane.LOOK, many(640));
		this.waiting.add(Lane.LOOK, List.of(skipped("a"), urgent));
		assertThat(take().operations()).containsExactly(urgent);
		assertThat(this.waiting.take(Duration.ZERO).operations()).hasSize(64);
	}

	@Test
	void releasesAndRequestsOfOneSemaphoreShareABatchThatLeavesTheLaneOfSharesFree() throws Exception {
		Operation<?> request = operation("a");
		Operation<?> release = operation("a");
		this.waiting.add(Lane.LOOK, List.of(request));
		this.waiting.add(Lane.SHARES, List.of(release));
		assertThat(take()).isEqualTo(new Batch(Lane.LOOK, List.of(release, request)));
		this.waiting.add(Lane.SHARES, many(10));
		assertThat(take().operations()).hasSize(10);
	}

	@Test
	void batchOfRequestsTakesOnlyTheReleasesOfItsOwnLocks() throws Exception {
		this.waiting.add(Lane.SHARES, many(10));
		take();
		Operation<?> request = operation("a");
		Operation<?> release = operation("a");
		this.waiting.add(Lane.SHARES, List.of(operation("b"), release));
		this.waiting.add(Lane.LOOK, List.of(request));
		assertThat(take().operations()).containsExactly(release, request);
	}

	@Test
	void releasesOfSharesDoNotQueueBehindBatchesThatWaitForRows() throws Exception {
		for (Operation<?> operation : many(3)) {
			this.waiting.add(Lane.LOOK, List.of(operation));
			take();
		}
		Operation<?> release = operation("a");
		this.waiting.add(Lane.LOOK, List.of(operation("a")));
		this.waiting.add(Lane.SHARES, List.of(release));
		assertThat(take()).isEqualTo(new Batch(Lane.SHARES, List.of(release)));
	}

	@Test
	void cheapTransactionsAreNotJoined() throws Exception {
		WaitingOperations cheap = new WaitingOperations(4, 1, false);
		cheap.add(Lane.LOOK, many(20));
		cheap.add(Lane.SHARES, List.of(operation("k0")));
		assertThat(cheap.take(Duration.ZERO).operations()).hasSize(1);
		assertThat(cheap.take(Duration.ZERO).operations()).hasSize(19);
	}

	@Test
	void operationsThatEndedWhileTheyWaitedAreNotSent() throws Exception {
		Operation<?> ended = operation("a");
		Operation<?> waiting = operation("b");
		this.waiting.add(Lane.ACQUIRE, List.of(ended, waiting));
		ended.fail(new StoreException("too late", false, true, null));
		assertThat(take().operations()).containsExactly(waiting);
	}

	@Test
	void whoeverWaitsInVainIsToldSoInTime() throws Exception {
		assertThat(this.waiting.take(Duration.ofMillis(20)).operations()).isEmpty();
	}

	@Test
	void theThreadThatBecameIdleLastIsWokenFirst() throws Exception {
		CompletableFuture<Batch> first = idleThread();
		CompletableFuture<Batch> second = idleThread();
		CompletableFuture<Batch> last = idleThread();
		this.waiting.add(Lane.ACQUIRE, List.of(operation("a")));
		assertThat(last.get(5, TimeUnit.SECONDS).operations()).hasSize(1);
		this.waiting.add(Lane.RELEASE, List.of(operation("b")));
		assertThat(second.get(5, TimeUnit.SECONDS).operations()).hasSize(1);
		this.waiting.close();
		assertThat(first.get(5, TimeUnit.SECONDS)).isNull();
	}

	@Test
	void aThreadThatTimedOutDoesNotReceiveTheSignalOfAnIdleThread() throws Exception {
		CompletableFuture<Batch> idle = idleThread();
		assertThat(this.waiting.take(Duration.ofMillis(1)).operations()).isEmpty();
		this.waiting.add(Lane.ACQUIRE, List.of(operation("a")));
		assertThat(idle.get(5, TimeUnit.SECONDS).operations()).hasSize(1);
	}

	@Test
	void aClosedLaneReturnsNoOperations() throws Exception {
		this.waiting.add(Lane.ACQUIRE, List.of(operation("a")));
		this.waiting.close();
		this.waiting.add(Lane.ACQUIRE, List.of(operation("b")));
		assertThat(this.waiting.take(PATIENCE)).isNull();
	}

	private Batch take() throws Exception {
		return CompletableFuture.supplyAsync(this::takeUnchecked, NEW_THREAD).get(5, TimeUnit.SECONDS);
	}

	private CompletableFuture<Batch> idleThread() {
		CompletableFuture<Batch> batch = new CompletableFuture<>();
		Thread thread = new Thread(() -> batch.complete(takeUnchecked(Duration.ofMinutes(1))));
		thread.start();
		await().pollInterval(Duration.ofMillis(1)).until(() -> thread.getState() == Thread.State.TIMED_WAITING);
		return batch;
	}

	private Batch takeUnchecked() {
		return takeUnchecked(PATIENCE);
	}

	private Batch takeUnchecked(Duration timeout) {
		try {
			return this.waiting.take(timeout);
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static List<Operation<?>> many(int count) {
		List<Operation<?>> many = new ArrayList<>();
		for (int i = 0; i < count; i++) {
			many.add(operation("k" + i));
		}
		return many;
	}

	private static Operation<?> skipped(String name) {
		Operation<?> operation = operation(name);
		operation.skipped = true;
		return operation;
	}

	private static Operation<?> operation(String name) {
		return new Operations.Inspect(LockKey.of(name), "jdbc", System.nanoTime() + 60_000_000_000L);
	}

}
