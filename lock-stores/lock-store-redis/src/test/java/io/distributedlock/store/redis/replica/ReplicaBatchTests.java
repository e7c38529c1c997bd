package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.store.redis.client.RedisTransport.ReplicatedAnswer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.protocol.ScriptText;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Calls with different demands share one {@code WAIT} (rule R9).
 */
class ReplicaBatchTests {

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private static final Duration HOUR = Duration.ofHours(1);

	private static final List<byte[]> REPLY = List.of(Ascii.bytes("Y"));

	private static final Throwable REJECTED = new RedisCommandExecutionException("NOSCRIPT No matching script");

	private static final Throwable DEMOTED = new RedisCommandExecutionException("READONLY You can't write");

	private static final Throwable DISCONNECTED = new RedisConnectionException("Connection disconnected");

	private final List<String> events = new ArrayList<>();

	private Caller caller(String name, int replicas, Duration patience) {
		return new Caller(name, replicas, patience, System.nanoTime() + 2 * HOUR.toNanos(), this.events);
	}

	private ReplicaBatch batch(Caller... callers) {
		ScriptText script = LockScript.LEASE.text(ScriptClock.TIME);
		List<ReplicaCall> calls = Stream.of(callers)
			.map((caller) -> new ReplicaCall(script, false, List.of(), List.of(), false, 0, caller))
			.toList();
		return new ReplicaBatch(calls, (call, _) -> this.events.add(((Caller) call.answer()).name() + " failed"),
				(reusable) -> this.events.add(reusable ? "reused" : "closed"));
	}

	private ReplicaBatch written(Caller... callers) {
		ReplicaBatch batch = batch(callers);
		for (int i = 0; i < batch.size(); i++) {
			batch.scriptReplied(i, REPLY, null);
		}
		this.events.clear();
		return batch;
	}

	@Test
	void waitHasTheHighestNumberOfReplicasAndTheShortestTimeout() {
		ReplicaBatch batch = batch(caller("a", 1, HOUR), caller("b", 2, MINUTE), caller("c", 1, HOUR));
		assertThat(batch.replicas()).isEqualTo(2);
		assertThat(batch.timeoutMillis()).isEqualTo(MINUTE.toMillis());
		assertThat(((Caller) batch.call(1).answer()).name()).isEqualTo("b");
	}

	@Test
	void waitEndsBeforeTheDeadlineOfACallAndIsNeverUnlimited() {
		long now = System.nanoTime();
		assertThat(batch(new Caller("a", 1, HOUR, now + MINUTE.toNanos(), this.events)).timeoutMillis())
			.isBetween(MINUTE.toMillis() / 2, MINUTE.toMillis());
		assertThat(batch(new Caller("a", 1, HOUR, now, this.events)).timeoutMillis()).isOne();
	}

	@Test
	void connectionIsReleasedBeforeTheCallersLearnOfTheReplicas() {
		ReplicaBatch batch = batch(caller("a", 1, MINUTE), caller("b", 1, HOUR));
		batch.scriptReplied(0, REPLY, null);
		batch.scriptReplied(1, null, null);
		assertThat(batch.waitReplied(1)).isFalse();
		assertThat(this.events).containsExactly("a has 1 lines", "b has 0 lines", "reused", "a has 1 replicas",
				"b has 1 replicas");
	}

	@Test
	void callWithTimeLeftWaitsAgainForItsOwnNumberOfReplicas() {
		ReplicaBatch batch = written(caller("short", 3, MINUTE), caller("long", 2, HOUR), caller("few", 1, HOUR));
		assertThat(batch.waitReplied(1)).isTrue();
		assertThat(this.events).containsExactly("short has 1 replicas", "few has 1 replicas");
		assertThat(batch.replicas()).isEqualTo(2);
		assertThat(batch.timeoutMillis()).isBetween(HOUR.toMillis() / 2, HOUR.toMillis());
		assertThat(batch.waitReplied(1)).isFalse();
		assertThat(this.events).endsWith("reused", "long has 1 replicas");
	}

	@Test
	void callWithLessThanAMillisecondLeftDoesNotWaitAgain() {
		ReplicaBatch batch = written(caller("a", 1, Duration.ZERO), caller("b", 1, Duration.ofNanos(1)));
		assertThat(batch.waitReplied(0)).isFalse();
	}

	@Test
	void failedScriptIsNotAcknowledged() {
		ReplicaBatch batch = batch(caller("a", 1, HOUR));
		batch.scriptReplied(0, null, REJECTED);
		batch.waitReplied(1);
		assertThat(this.events).containsExactly("a failed", "reused");
	}

	@Test
	void connectionToAFormerPrimaryIsClosed() {
		ReplicaBatch batch = batch(caller("a", 1, HOUR));
		batch.scriptReplied(0, null, DEMOTED);
		batch.failed(REJECTED);
		assertThat(this.events).containsExactly("a failed", "closed");
	}

	@Test
	void rejectedWaitLeavesTheConnectionUsable() {
		written(caller("a", 1, HOUR)).failed(REJECTED);
		assertThat(this.events).containsExactly("reused", "a is unknown");
	}

	@Test
	void lostConnectionEndsEachCallOnce() {
		ReplicaBatch batch = batch(caller("written", 1, HOUR), caller("rejected", 1, HOUR), caller("sent", 1, HOUR));
		batch.scriptReplied(0, REPLY, null);
		batch.scriptReplied(1, null, REJECTED);
		batch.failed(DISCONNECTED);
		assertThat(this.events).containsExactly("written has 1 lines", "rejected failed", "closed",
				"written is unknown", "sent failed");
	}

	private record Caller(String name, int demanded, Duration patience, long waitUntil,
			List<String> events) implements ReplicatedAnswer {

		@Override
		public boolean wanted() {
			return true;
		}

		@Override
		public long deadline() {
			return this.waitUntil;
		}

		@Override
		public void script(@Nullable List<byte[]> answer, @Nullable Throwable error) {
			this.events.add(this.name + " has " + Objects.requireNonNull(answer).size() + " lines");
		}

		@Override
		public void replicas(int acknowledged) {
			this.events.add(this.name + " has " + acknowledged + " replicas");
		}

		@Override
		public void unknown(Throwable error) {
			this.events.add(this.name + " is unknown");
		}

	}

}
