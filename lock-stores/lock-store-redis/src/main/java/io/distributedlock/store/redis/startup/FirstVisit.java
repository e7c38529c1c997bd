package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.recovery.RecordKeeper;

/**
 * Identifies the primaries at startup, and waits for the end of their pause, so that the
 * first caller does not have to (rule R18).
 *
 * @param transport the connections
 * @param primaries receives what the servers report
 * @param keeper sends the visits
 * @param timeout the command timeout
 */
public record FirstVisit(RedisTransport transport, Primaries primaries, RecordKeeper keeper, Duration timeout) {

	/** A shard that has none of these buckets pauses when it is first used. */
	private static final int SAMPLES = 64;

	/** Other shards may work, but each failure can take a command timeout. */
	private static final int MOST_FAILURES = 2;

	/** Exceeds every pause, and the time that the trial of WAIT may take. */
	private static final Duration LIMIT = Duration.ofSeconds(15);

	public void run() {
		if (this.primaries.dialect().clock() == ScriptClock.KEY) {
			this.primaries.unidentifiable("TIME is not permitted");
			return;
		}
		List<ServerReport> reports = visitSamples();
		reports.stream().map(ServerReport::evictionPolicy).forEach(this.primaries.eviction()::requireSafe);
		reports.stream().map(ServerReport::pause).max(Comparator.naturalOrder()).ifPresent(this::awaitPause);
		this.transport.await(this.primaries.replication().trial(), LIMIT);
		this.primaries.started();
	}

	/**
	 * The first buckets are visited one at a time. A later one may not have been used
	 * since the last failover, and would pause if its primary were still unknown.
	 */
	private List<ServerReport> visitSamples() {
		List<ServerReport> reports = new ArrayList<>();
		int samples = Math.min(SAMPLES, this.primaries.dialect().layout().buckets());
		int bucket = 0;
		while (bucket < samples && bucket - reports.size() < MOST_FAILURES && this.primaries.areIdentifiable()) {
			int end = Math.min(samples, bucket + Math.max(1, bucket / 4));
			long deadline = System.nanoTime() + this.timeout.toNanos();
			IntStream.range(bucket, end)
				.mapToObj((each) -> this.keeper.visit(each, deadline))
				.toList()
				.forEach((visit) -> collect(visit, reports));
			bucket = end;
		}
		return reports;
	}

	private void collect(CompletableFuture<ServerReport> visit, List<ServerReport> reports) {
		try {
			reports.add(this.transport.await(visit, this.timeout.plus(LIMIT)));
		}
		catch (StoreException ex) {
			if (!ex.isRetryable()) {
				// Some services end a script that calls a forbidden command.
				this.primaries.unidentifiable(String.valueOf(ex.getMessage()));
			}
		}
	}

	/** A running instance may lengthen the pause, which callers then wait for. */
	private void awaitPause(Duration pause) {
		if (!pause.isZero()) {
			this.transport.await(
					new CompletableFuture<Boolean>().completeOnTimeout(true, pause.toNanos(), TimeUnit.NANOSECONDS),
					LIMIT);
		}
	}

}
