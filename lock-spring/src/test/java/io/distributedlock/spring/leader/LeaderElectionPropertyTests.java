package io.distributedlock.spring.leader;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import io.distributedlock.test.contract.Seeds;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Runs every combination of callbacks and endings, in random sequences of terms. The
 * clock of the lease moves only when a test moves it.
 */
@Tag("gate")
@Timeout(120)
class LeaderElectionPropertyTests {

	private static final Duration TTL = Duration.ofSeconds(6);

	private static final LockKey KEY = LockKey.of("leader");

	@Test
	void everyTermStopsItsWorkBeforeTheReleaseAndTheElectionContinues() throws Exception {
		List<Term> terms = new ArrayList<>();
		for (Start start : Start.values()) {
			for (Ending ending : Ending.values()) {
				Stream.of(Stop.values()).forEach((stop) -> terms.add(new Term(start, ending, stop)));
			}
		}
		Collections.shuffle(terms, new Random(Seeds.fresh()));
		List<Sequence> sequences = IntStream.range(0, terms.size() / 3)
			.mapToObj((i) -> new Sequence(terms.subList(3 * i, 3 * i + 3)))
			.toList();
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<Void> result : threads.invokeAll(sequences)) {
				result.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

	private enum Start {

		RETURNS, THROWS, BLOCKS, IGNORES_INTERRUPT

	}

	private enum Ending {

		RESTART, FORCE_RELEASE, OUTAGE, EXPIRY

	}

	private enum Stop {

		RETURNS, THROWS, RESTARTS_ELECTION

	}

	private record Term(Start start, Ending ending, Stop stop) {
	}

	/** The test thread decides when and how each call of a callback returns. */
	private static final class Sequence implements Callable<Void> {

		private final ManualTicker clock = new ManualTicker();

		private final FaultyLockStore store = FaultyLockStore
			.around(InMemoryLockServer.builder().ticker(this.clock).build().connect("first"));

		private final LockEngine engine = LockEngine.builder()
			.store(this.store.store())
			.ticker(this.clock)
			.defaults(LockSettings.NONE.withTtl(TTL))
			.build();

		private final LeaderElection election = new LeaderElection(this.engine, KEY.name(), this::start, this::stop);

		private final BlockingQueue<Long> starts = new LinkedBlockingQueue<>();

		private final Semaphore startMayReturn = new Semaphore(0);

		private final Semaphore stopMayReturn = new Semaphore(0);

		private final AtomicBoolean stopIsWaiting = new AtomicBoolean();

		private final AtomicBoolean working = new AtomicBoolean();

		private final AtomicInteger overlaps = new AtomicInteger();

		private final List<Term> terms;

		private final Queue<Term> planned;

		private volatile Term term;

		private volatile boolean finished;

		Sequence(List<Term> terms) {
			this.terms = terms;
			this.planned = new ConcurrentLinkedQueue<>(terms);
			this.planned.add(new Term(Start.RETURNS, Ending.RESTART, Stop.RETURNS));
		}

		@Override
		public Void call() throws InterruptedException {
			try {
				this.store.otherwise((kind) -> (kind != CommandKind.RENEW) ? Fault.none()
						: Fault.failBefore(new StoreException("Connection refused", false, true, null)));
				this.election.start();
				long token = awaitStart(0);
				for (Term current : this.terms) {
					endTerm(current, token);
					token = awaitStart(token);
				}
				return null;
			}
			catch (AssertionError | RuntimeException ex) {
				throw new AssertionError(this.term + " of " + this.terms, ex);
			}
			finally {
				this.finished = true;
				this.startMayReturn.release(100);
				this.stopMayReturn.release(100);
				this.election.stop();
				this.engine.close();
			}
		}

		private long awaitStart(long previous) throws InterruptedException {
			Long token = this.starts.poll(20, TimeUnit.SECONDS);
			assertThat(token).isGreaterThan(previous);
			assertThat(this.overlaps).hasValue(0);
			return token;
		}

		private void endTerm(Term current, long token) {
			assertThat(this.election.isLeader()).isTrue();
			if (current.start() == Start.THROWS) {
				this.startMayReturn.release();
				eventually().untilTrue(this.stopIsWaiting);
			}
			switch (current.ending()) {
				case RESTART -> {
					this.election.stop(() -> {
					});
					this.election.start();
				}
				case FORCE_RELEASE -> assertThat(this.engine.forceRelease(KEY, null, token)).isTrue();
				case OUTAGE -> this.clock.advance(TTL.multipliedBy(7).dividedBy(10));
				case EXPIRY -> this.clock.advance(TTL.multipliedBy(2));
			}
			eventually().untilTrue(this.stopIsWaiting);
			finishStop(current);
			if (current.start() == Start.IGNORES_INTERRUPT) {
				eventually().untilFalse(this.working);
				this.startMayReturn.release();
			}
			eventually().until(() -> {
				if (this.stopIsWaiting.get()) {
					finishStop(current);
				}
				return !this.starts.isEmpty();
			});
		}

		private void finishStop(Term current) {
			assertThat(this.election.isLeader()).isFalse();
			assertThat(this.starts).isEmpty();
			if (current.ending() == Ending.RESTART || current.ending() == Ending.OUTAGE) {
				assertThat(this.election.leader()).as("the holder during the stop callback").contains("first");
			}
			this.stopIsWaiting.set(false);
			this.stopMayReturn.release();
		}

		private void start(long token) {
			this.overlaps.addAndGet(this.working.getAndSet(true) ? 1 : 0);
			this.term = this.planned.remove();
			this.starts.add(token);
			while (this.term.start() == Start.BLOCKS && !Thread.currentThread().isInterrupted() && !this.finished) {
				LockSupport.parkNanos(TTL.toNanos());
			}
			if (this.term.start() == Start.THROWS || this.term.start() == Start.IGNORES_INTERRUPT) {
				this.startMayReturn.acquireUninterruptibly();
				this.working.set(true);
			}
			if (this.term.start() == Start.THROWS) {
				throw new LinkageError("Expected failure of the start callback");
			}
		}

		private void stop() throws InterruptedException {
			this.stopIsWaiting.set(true);
			this.stopMayReturn.acquire();
			this.working.set(false);
			if (this.term.stop() == Stop.THROWS) {
				Thread.currentThread().interrupt();
				throw new LinkageError("Expected failure of the stop callback");
			}
			if (this.term.stop() == Stop.RESTARTS_ELECTION && !this.finished) {
				this.election.stop();
				this.election.start();
			}
		}

		private static ConditionFactory eventually() {
			return await().pollInSameThread().dontCatchUncaughtExceptions().atMost(Duration.ofSeconds(20));
		}

	}

}
