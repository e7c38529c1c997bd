package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.Fault;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Releases of more locks than a store can execute within one command timeout.
 */
class LargeReleaseTests extends VirtualTimeFixture {

	private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(1);

	@ParameterizedTest(name = "asynchronous: {0}")
	@ValueSource(booleans = { false, true })
	void slowStoreReleasesAllLocksBeforeTheCallReturns(boolean asynchronous) throws Exception {
		MultiLease leases = acquire();
		AtomicLong busyUntil = new AtomicLong(this.clock.nanoTime());
		this.faults.otherwise((kind) -> {
			// The store executes two commands per millisecond.
			long now = this.clock.nanoTime();
			return Fault.delay(Duration.ofNanos(busyUntil.updateAndGet((end) -> Math.max(end, now) + 500_000) - now));
		});
		assertThat(release(leases, asynchronous)).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@ParameterizedTest(name = "asynchronous: {0}")
	@ValueSource(booleans = { false, true })
	void outageDelaysTheCallerByAtMostTwoTimeouts(boolean asynchronous) throws Exception {
		MultiLease leases = acquire();
		this.faults.otherwise((kind) -> Fault.dropRequest());
		long start = this.clock.nanoTime();
		release(leases, asynchronous);
		assertThat(since(start)).isLessThan(COMMAND_TIMEOUT.multipliedBy(2).plusMillis(500));
		assertThat(leases.leases()).extracting(Lease::state).containsOnly(LeaseState.RELEASED);
	}

	@ParameterizedTest(name = "asynchronous: {0}, lost lease: {1}")
	@CsvSource({ "false, 0", "true, 0", "false, 1500", "true, 1500" })
	void lossInALaterSliceIsReported(boolean asynchronous, int index) throws Exception {
		MultiLease leases = acquire();
		Lease lost = leases.leases().get(index);
		this.engine.forceRelease(lost.key(), null, lost.fencingToken());
		assertThat(release(leases, asynchronous)).isFalse();
		assertThat(storeIsEmpty()).isTrue();
	}

	private MultiLease acquire() {
		List<LockRequest> requests = IntStream.range(0, 3001).mapToObj((i) -> LockRequest.of("device", i)).toList();
		return this.engine.acquireAll(requests);
	}

	private boolean release(MultiLease leases, boolean asynchronous) throws Exception {
		return asynchronous ? onThread(leases.releaseAsync().toCompletableFuture()::get).get(1, TimeUnit.MINUTES)
				: this.engine.releaseAll(leases.leases());
	}

}
