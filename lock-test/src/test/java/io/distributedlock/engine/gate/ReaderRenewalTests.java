package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the renewal and the extension of a record that readers share.
 */
class ReaderRenewalTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	@Test
	void renewalRequestsNoMoreThanTheTtl() {
		this.clock.sleep(TTL);
		Lease reader = this.engine.acquire(reading());
		this.clock.sleep(TTL);
		assertThat(reader.remaining()).isPositive().isLessThanOrEqualTo(TTL);
	}

	@Test
	void renewalRequestsTheLongestTtlOfAllReaders() {
		Lease other = this.engine.acquire(reading());
		LockRequest request = reading();
		this.engine.acquire(request);
		this.engine.acquire(request.withTtl(Duration.ofSeconds(60)));
		this.clock.sleep(Duration.ofSeconds(90));
		assertThat(other.remaining()).isGreaterThan(TTL);
	}

	@Test
	void readerThatArrivesDuringARenewalJoinsAfterIt() throws Exception {
		Lease first = this.engine.acquire(reading());
		this.faults.next(CommandKind.RENEW_SHARED, Fault.delay(Duration.ofMillis(500)));
		advanceUntil(() -> this.faults.count(CommandKind.RENEW_SHARED) == 1);
		Future<Lease> second = waitingThread(this.engine, reading());
		assertThat(second.isDone()).isFalse();
		assertThat(second.get(1, TimeUnit.SECONDS).fencingToken()).isEqualTo(first.fencingToken());
	}

	@Test
	void laterReadersRequestNoExtensionOnceAWriterIsKnownToWait() {
		this.engine.acquire(reading());
		waitingThread(otherJvm("writer"), stock());
		this.clock.sleep(Duration.ofMillis(500));
		Future<Lease> second = waitingThread(this.engine, reading());
		this.clock.sleep(Duration.ofMillis(10));
		Future<Lease> third = waitingThread(this.engine, reading());
		this.clock.sleep(Duration.ofMillis(10));
		assertThat(second.isDone() || third.isDone()).isFalse();
		assertThat(this.faults.count(CommandKind.EXTEND_SHARED)).isOne();
	}

	private static LockRequest reading() {
		return stock().withMode(LockMode.READ).withTtl(TTL).withOwner(LockOwner.create("reader"));
	}

}
