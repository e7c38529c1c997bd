package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.ManualClockFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Each holder has its own ttl, although stores do not shorten the ttl of a lock. */
class DifferentTtlsTests extends ManualClockFixture {

	private static final Duration LONG = Duration.ofHours(2);

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void nextHolderDoesNotInheritALongerTtl(boolean extended) throws Exception {
		Lease first = this.local.acquire(request("job").withTtl(extended ? TTL : LONG));
		Future<Lease> next = waitingThread(this.local, request("job"));
		eventually().until(() -> this.store.count(CommandKind.EXTEND) > 0);
		if (extended) {
			first.extend(LONG);
		}
		first.close();
		assertThat(storedTime(next.get())).isEqualTo(TTL);
	}

	@Test
	void fairHolderIsRenewedInTimeWhileACallerWithALongerTtlWaits() throws Exception {
		Lease first = this.local.acquire(request("job").withFair(true));
		Future<Lease> second = this.local.acquireAsync(request("job").withFair(true));
		Future<Lease> third = this.local.acquireAsync(request("job").withFair(true).withTtl(LONG));
		eventually().until(() -> this.local.find(first.key(), null).orElseThrow().queue().size() == 2);
		first.close();
		Lease holder = second.get();
		assertThat(storedTime(holder)).isEqualTo(TTL);
		this.engineClock.advance(TTL.dividedBy(2));
		eventually().until(() -> holder.remaining().compareTo(TTL.dividedBy(2)) > 0);
		holder.close();
		assertThat(storedTime(third.get())).isEqualTo(LONG);
	}

	/** Rule E18, which protects the stores that were written for earlier releases. */
	@Test
	void leaseDoesNotOutlastAnUnansweredRenewalThatACustomStoreCouldExecuteLate() {
		Lease lease = this.local.acquire(request("job"));
		Duration unanswered = TTL.multipliedBy(2);
		this.store.next(CommandKind.RENEW, Fault.failBefore(new StoreException("No reply", true, true, null)));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> lease.extend(unanswered));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> lease.extend(LONG));
		assertThat(lease.remaining()).isBetween(TTL, unanswered.plusSeconds(1));
	}

	private Duration storedTime(Lease lease) {
		return this.local.find(lease.key(), null).orElseThrow().remaining();
	}

}
