package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.InspectableLockStore;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs concurrent {@linkplain EngineRound rounds} on engines whose stores are unreliable.
 */
public final class EngineSearch implements AutoCloseable {

	private static final int MAX_SEARCHES = 5;

	private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final Map<String, EngineRound> rounds = new ConcurrentHashMap<>();

	private final List<Instance> instances = new ArrayList<>();

	private final LongAdder commands = new LongAdder();

	private final LongAdder checks = new LongAdder();

	private volatile boolean failed;

	/**
	 * Adds an engine.
	 * @param store its store, which is closed with this search
	 */
	public void add(InspectableLockStore store) {
		String name = instanceName(store);
		LockEngine engine = LockEngine.builder()
			.store(UnreliableStore.around(name, store, (key) -> roundOf(key).map(EngineRound::faults).orElse(null)))
			.commandTimeout(Faults.COMMAND_TIMEOUT)
			.recheck(Duration.ofMillis(50))
			.listener(new LockListener() {

				@Override
				public void onReleaseUnconfirmed(Lease lease, Throwable cause) {
					roundOf(lease.key()).ifPresent((round) -> round.releaseUnconfirmed(lease));
				}

			})
			.build();
		this.instances.add(new Instance(name, engine, store));
	}

	/** Finds the name that the store records for a holder, and opens its connections. */
	private static String instanceName(InspectableLockStore store) {
		LockKey key = LockKey.of("round", UUID.randomUUID());
		AttemptId attempt = AttemptId.random();
		Commands.reply(CallerKind.PLAIN.passBy(store, key, attempt));
		String name = Commands.reply(store.inspect(key, Commands.TIMEOUT)).map(StoredLock::instance).orElseThrow();
		Commands.reply(CallerKind.PLAIN.giveBack(store, key, attempt));
		return name;
	}

	private Optional<EngineRound> roundOf(LockKey key) {
		return key.parts().stream().findFirst().map(this.rounds::get);
	}

	/**
	 * Runs the search, and fails if a store breaks a promise.
	 * @param concurrentRounds the number of rounds at a time
	 */
	public void run(int concurrentRounds) {
		// On an overloaded machine, every acquisition of a search can time out.
		for (int i = 0; i < MAX_SEARCHES && this.checks.sum() == 0; i++) {
			search(concurrentRounds);
		}
		assertThat(this.checks.sum()).as("number of verified promises").isPositive();
	}

	private void search(int concurrentRounds) {
		SearchLength length = new SearchLength(4 * concurrentRounds);
		runAll(Collections.nCopies(concurrentRounds, () -> {
			for (OptionalLong seed = length.nextSeed(); seed.isPresent() && !this.failed; seed = length.nextSeed()) {
				runRound(seed.getAsLong());
			}
		}));
		length.report("Engines on " + this.instances.get(0).store().name() + ": " + this.commands + " commands and "
				+ this.checks + " verified promises");
	}

	private void runRound(long seed) {
		SplittableRandom random = new SplittableRandom(seed);
		EngineRound round = new EngineRound(new Faults(random, this.timer), this.checks);
		this.rounds.put(round.id(), round);
		try {
			runAll(RandomApiCaller.create(random, round, this.instances));
			round.verifyKeptPeriodsDuringCleanup();
		}
		catch (RuntimeException | AssertionError ex) {
			this.failed = true;
			throw new AssertionError("The round with -Dlock.test.seed=" + seed + " failed: " + ex.getMessage() + "\n"
					+ round.faults().history(), ex);
		}
		finally {
			this.rounds.remove(round.id());
			this.commands.add(round.faults().commands());
		}
	}

	private void runAll(List<Runnable> tasks) {
		try {
			CompletableFuture
				.allOf(tasks.stream()
					.map((task) -> CompletableFuture.runAsync(task, this.threads))
					.toArray(CompletableFuture<?>[]::new))
				.join();
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof AssertionError violation) {
				throw violation;
			}
			throw ex;
		}
	}

	@Override
	public void close() {
		this.instances.forEach((instance) -> instance.engine().close());
		this.threads.shutdownNow();
		this.timer.shutdownNow();
	}

	/**
	 * An instance of an application.
	 *
	 * @param name its name in the store
	 * @param engine its engine
	 * @param store its store without the faults
	 */
	record Instance(String name, LockEngine engine, InspectableLockStore store) {
	}

}
