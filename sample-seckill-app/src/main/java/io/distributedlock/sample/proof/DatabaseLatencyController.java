package io.distributedlock.sample.proof;

import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

import io.distributedlock.sample.shop.Checks;

import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/**
 * Changes the simulated database latency of a running instance, so that an experiment can
 * compare latencies without another warm-up.
 */
@RestController
@Profile("latency")
class DatabaseLatencyController {

	private static final int MAX_MICROS = 10_000;

	private static final int PROBES = 101;

	private final JdbcClient jdbc;

	DatabaseLatencyController(JdbcClient jdbc) {
		this.jdbc = jdbc;
	}

	@PutMapping("/api/database-latency")
	RoundTrip change(@RequestBody Latency latency) {
		Checks.inRange("micros", latency.micros(), 0, MAX_MICROS);
		DelayingSocketFactory.setDelay(Duration.ofNanos(TimeUnit.MICROSECONDS.toNanos(latency.micros())));
		long[] nanos = new long[PROBES];
		for (int i = 0; i < PROBES; i++) {
			long start = System.nanoTime();
			this.jdbc.sql("SELECT 1").query(Integer.class).single();
			nanos[i] = System.nanoTime() - start;
		}
		Arrays.sort(nanos);
		return new RoundTrip(TimeUnit.NANOSECONDS.toMicros(nanos[PROBES / 2]));
	}

	record Latency(int micros) {
	}

	record RoundTrip(long medianMicros) {
	}

}
