package io.distributedlock.sample.proof;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * One run of a proof: its callers, and an id that keeps its rows apart from all others.
 */
final class Trial implements AutoCloseable {

	private static final int CALLERS = 64;

	private static final Duration PATIENCE = Duration.ofSeconds(45);

	private final String id = "proof-" + UUID.randomUUID().toString().substring(0, 8);

	private final ExecutorService callers = Executors.newFixedThreadPool(CALLERS);

	private final AtomicInteger done = new AtomicInteger();

	private final String variant;

	private final int size;

	private final Cluster cluster;

	private final JdbcClient jdbc;

	private final Balancer balancer;

	Trial(String variant, int size, Cluster cluster, JdbcClient jdbc) {
		this.variant = variant;
		this.size = size;
		this.cluster = cluster;
		this.jdbc = jdbc;
		this.balancer = new Balancer(cluster.ports(), isUnlocked() ? "/unlocked" : "", CALLERS);
	}

	String id() {
		return this.id;
	}

	String variant() {
		return this.variant;
	}

	boolean isUnlocked() {
		return this.variant.equals(Proof.UNLOCKED);
	}

	int size() {
		return this.size;
	}

	/** Returns how many calls have ended. */
	int done() {
		return this.done.get();
	}

	Balancer balancer() {
		return this.balancer;
	}

	/** A statement that may use {@code :id} and {@code :size} of this trial. */
	JdbcClient.StatementSpec sql(String sql) {
		return this.jdbc.sql(sql).param("id", this.id).param("size", this.size);
	}

	long number(String sql) {
		return sql(sql).query(Long.class).single();
	}

	/** Makes so many calls, {@value #CALLERS} at a time, and waits for their end. */
	void storm(int calls, Call call) throws InterruptedException {
		join(begin(calls, call));
	}

	List<Future<?>> begin(int calls, Call call) {
		return IntStream.range(0, calls).<Future<?>>mapToObj((number) -> this.callers.submit(() -> {
			refuseIfClosing();
			call.make(number);
			return this.done.incrementAndGet();
		})).toList();
	}

	void join(List<Future<?>> calls) throws InterruptedException {
		try {
			for (Future<?> call : calls) {
				call.get();
			}
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : new IllegalStateException(ex);
		}
	}

	/** Waits for what instances do by themselves; returns whether it came about. */
	boolean await(BooleanSupplier condition) throws InterruptedException {
		long deadline = System.nanoTime() + PATIENCE.toNanos();
		while (!condition.getAsBoolean()) {
			refuseIfClosing();
			if (System.nanoTime() - deadline > 0) {
				return false;
			}
			Thread.sleep(50);
		}
		return true;
	}

	private void refuseIfClosing() {
		if (this.cluster.isClosing()) {
			throw new ProofException("This instance is shutting down.");
		}
	}

	@Override
	public void close() throws IOException {
		this.callers.shutdownNow();
		this.balancer.close();
	}

	@FunctionalInterface
	interface Call {

		void make(int number) throws InterruptedException;

	}

}
