package io.distributedlock.store.redis.operation;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spi.StoreOptions;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.TestPrimaries;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The checks in a Cluster, where each bucket needs a separate call (rule R18).
 */
class RecordSamplerTests extends KeeperFixture {

	private final Primaries cluster = TestPrimaries.unverified(this.transport, this.primaries.dialect().onShards());

	@AutoClose
	private final Dispatcher sender = new Dispatcher(this.transport, this.cluster,
			new Heartbeat(this.transport, TIMEOUT));

	private final StoreContext store = new StoreContext(this.cluster, "nowhere", StoreOptions.defaults(), () -> true,
			this.sender, true);

	private final List<HeldRecord> checked = new ArrayList<>();

	private final RecordSampler sampler = new RecordSampler(this.store, this.sender, TIMEOUT.toNanos(),
			(record, found) -> this.checked.add(record));

	@BeforeEach
	void holdManyLocks() {
		for (int i = 0; i < 10 * RecordSampler.HELD_PER_PERIOD; i++) {
			HeldRecord record = hold("stock:" + i);
			this.store.records().add(record, "a", record.foundAt, TTL);
		}
	}

	private List<ScriptCall> startPeriod() {
		this.sampler.startPeriod((record) -> true);
		return takeCalls();
	}

	private List<ScriptCall> takeCalls() {
		List<ScriptCall> calls = new ArrayList<>();
		while (this.transport.hasCalls()) {
			calls.add(this.transport.take());
		}
		return calls;
	}

	/** Replies that all records exist, and returns the calls that follow. */
	private List<ScriptCall> answer(List<ScriptCall> calls) {
		calls.forEach((call) -> call.reply("Y\n".repeat(call.arguments().size() - 1).strip()));
		return takeCalls();
	}

	private void answerUntilIdle(List<ScriptCall> first) {
		for (List<ScriptCall> calls = first; !calls.isEmpty(); calls = answer(calls)) {
			assertThat(calls).hasSizeLessThanOrEqualTo(this.sender.backgroundCalls());
		}
	}

	@Test
	void periodChecksAWholeSampleWithFewConcurrentCalls() {
		List<ScriptCall> first = startPeriod();
		assertThat(first).hasSize(this.sender.backgroundCalls());
		answerUntilIdle(first);
		assertThat(this.checked).hasSize(RecordSampler.HELD_PER_PERIOD).doesNotHaveDuplicates();
	}

	@Test
	void lateRepliesSendNothingAndTheNextPeriodCompletesTheSample() {
		List<ScriptCall> late = startPeriod();
		List<ScriptCall> next = startPeriod();
		assertThat(answer(late)).isEmpty();
		answerUntilIdle(next);
		assertThat(this.checked).hasSize(RecordSampler.HELD_PER_PERIOD).doesNotHaveDuplicates();
	}

}
