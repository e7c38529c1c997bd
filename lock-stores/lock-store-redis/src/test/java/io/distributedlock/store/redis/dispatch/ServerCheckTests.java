package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.primary.View;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ServerCheckTests {

	private static final RedisDialect DIALECT = RedisDialect.common(new KeyLayout("lock:", false));

	private static final long NOW = Duration.ofMinutes(1).toNanos();

	private final ScriptedTransport transport = new ScriptedTransport();

	private final Primaries primaries = new Primaries(DIALECT, "nowhere", "jvm-1",
			new Replication(new ReplicaRule(ReplicaRule.ONLINE, Duration.ofMillis(500)), this.transport, DIALECT,
					new PrimaryTracker(), null));

	private final CompletableFuture<List<Operation<?>>> resent = new CompletableFuture<>();

	private final ServerCheck check = new ServerCheck(this.primaries, "nowhere", this.resent::complete);

	private final StubOperation acquisition = new StubOperation(LockScript.LEASE, true);

	private final StubOperation release = new StubOperation(LockScript.LEASE, false);

	private final StubOperation recovery = new StubOperation(LockScript.RECOVER, false);

	private View view() {
		return this.primaries.arguments().view(0, NOW, false);
	}

	private boolean accepts(String reply) {
		return accepts(view(), reply, this.acquisition, this.release);
	}

	private boolean accepts(@Nullable View view, String reply, StubOperation... operations) {
		Call call = new Call(List.of(operations), NOW, () -> {
		});
		return this.check.accepts(call, view, List.of(Ascii.bytes(reply)), NOW);
	}

	private void assertAllResent() {
		assertThat(this.resent).isCompletedWithValue(List.of(this.acquisition, this.release));
		assertThat(this.acquisition).isNotDone();
	}

	@Test
	void replyToAnUnguardedCallIsNotExamined() {
		assertThat(accepts(null, "?", this.release)).isTrue();
		assertThat(this.primaries.areIdentifiable()).isTrue();
	}

	@Test
	void ordinaryReplyConfirmsTheView() {
		this.primaries.reported(0, new ServerReport(1000, 0, "a", 0, "", ""), 0, 0);
		assertThat(view().verifies()).isTrue();
		assertThat(accepts("1000\nG\nF")).isTrue();
		assertThat(view().verifies()).isFalse();
		assertThat(this.resent).isNotDone();
	}

	@Test
	void reportWithoutAPauseRepeatsAllOperations() {
		assertThat(accepts("!1000,1000,a,0,")).isFalse();
		assertThat(this.primaries.of(0).id()).isEqualTo("a");
		assertThat(this.acquisition.serverTimes).containsExactly(1000L);
		assertAllResent();
	}

	@Test
	void pauseFailsAcquisitionsAndRepeatsReleases() {
		assertThat(accepts("!1000,1501000,a,0,")).isFalse();
		assertThat(this.acquisition.failure()).isInstanceOfSatisfying(StorePausedException.class, (pause) -> {
			assertThat(pause.remaining()).isEqualTo(Duration.ofMillis(1500));
			assertThat(pause.mayHaveExecuted()).isFalse();
		});
		assertThat(this.resent).isCompletedWithValue(List.of(this.release));
	}

	@Test
	void pauseAfterALostReplyHasAnUnknownOutcome() {
		this.acquisition.markPossiblyExecuted();
		accepts("!1000,1501000,a,0,");
		assertThat(this.acquisition.failure()).isInstanceOfSatisfying(StorePausedException.class,
				(pause) -> assertThat(pause.mayHaveExecuted()).isTrue());
	}

	@Test
	void rejectedTrustRepeatsAllOperationsWithAVerification() {
		this.primaries.reported(0, new ServerReport(1000, 0, "a", 0, "", ""), NOW, NOW);
		assertThat(accepts("#2000")).isFalse();
		assertThat(view().verifies()).isTrue();
		assertAllResent();
	}

	@Test
	void unidentifiableServerRepeatsAllOperationsWithoutAGuard() {
		assertThat(accepts("?ERR unknown command")).isFalse();
		assertThat(view()).isNull();
		assertAllResent();
	}

	@Test
	void recoveryIsAcceptedDuringThePause() {
		assertThat(accepts(null, "!1000,1501000,a,0,\nY", this.recovery)).isTrue();
		assertThat(this.primaries.of(0).id()).isEqualTo("a");
		assertThat(this.recovery).isNotDone();
		assertThat(this.resent).isNotDone();
	}

	@Test
	void recoveryFailsOnAnUnidentifiableServer() {
		assertThat(accepts(null, "?ERR no INFO", this.recovery)).isFalse();
		assertThat(this.recovery.failure()).hasMessageContaining("no INFO");
		assertThat(this.primaries.areIdentifiable()).isFalse();
		assertThat(this.resent).isNotDone();
	}

	@Test
	void firstReplicaDelaysTheRepetitionUntilTheTrialOfWaitHasEnded() {
		accepts("!1000,0,a,1,");
		this.transport.take().waiting().replicas(0);
		assertThat(this.resent).succeedsWithin(Duration.ofSeconds(2));
		assertThat(this.primaries.demandedReplicas(0)).isOne();
	}

	@Test
	void trialWithoutAReplyDelaysTheRepetitionOnlyBriefly() {
		long start = System.nanoTime();
		accepts("!1000,0,a,1,");
		assertThat(this.resent).succeedsWithin(Duration.ofSeconds(2));
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(250));
	}

}
