package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.client.RecordingTransport;
import io.distributedlock.store.redis.client.RedisTransport.ReplicatedAnswer;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.sentinel.SentinelVotes;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ReplicationTests extends PrimaryFixture {

	private static final ReplicaRule STRICT = new ReplicaRule(2, Duration.ofMillis(400));

	private static final Throwable FORBIDDEN = new IllegalStateException("NOPERM no permission for 'wait'");

	private static final Throwable DISCONNECTED = new IllegalStateException("Connection disconnected");

	private final Replication replication = replication(ONLINE);

	private final Primary primary = primary(2);

	private ReplicatedAnswer probe() {
		makeProbeDue(this.primary);
		this.replication.probeIfDue(this.primary, 0);
		return this.transport.take().waiting();
	}

	private int demanded() {
		return this.replication.demanded(this.primary);
	}

	@Test
	void waitIsUsedOnlyAfterATrialThatWaitsForNoReplica() {
		CompletableFuture<?> trial = this.replication.probeIfDue(this.primary, 0);
		ReplicatedAnswer wait = this.transport.take().waiting();
		assertThat(wait.demanded()).isZero();
		assertThat(wait.deadline() - System.nanoTime()).isPositive();
		assertThat(this.replication.trial()).isSameAs(trial).isNotDone();
		assertThat(demanded()).isZero();
		wait.replicas(0);
		assertThat(trial).isCompleted();
		assertThat(demanded()).isEqualTo(2);
		assertThat(this.replication.demanded(null)).isZero();
		assertThat(log()).isEmpty();
	}

	@Test
	void nothingIsProbedWithoutReplicasOrWithAFixedNumber() {
		assertThat(this.replication.probeIfDue(primary(0), 0)).isCompleted();
		assertThat(replication(ReplicaRule.NONE).probeIfDue(this.primary, 0)).isCompleted();
		assertThat(replication(STRICT).probeIfDue(primary(3), 0)).isCompleted();
		assertThat(this.transport.hasCalls()).isFalse();
	}

	@Test
	void nothingIsProbedWhileAllReplicasAcknowledge() {
		probe().replicas(0);
		makeProbeDue(this.primary);
		this.replication.probeIfDue(this.primary, 0);
		assertThat(this.transport.hasCalls()).isFalse();
	}

	@Test
	void timeoutExcludesTheReplicaUntilItAcknowledgesAProbeWithAMargin() {
		probe().replicas(0);
		assertThat(this.replication.timedOut(this.primary, 1)).isNull();
		assertThat(demanded()).isOne();
		probe().replicas(1);
		assertThat(demanded()).isOne();
		ReplicatedAnswer wait = probe();
		assertThat(wait.demanded()).isEqualTo(2);
		assertThat(wait.patience()).isEqualTo(Duration.ofMillis(300));
		assertThat(this.replication.trial()).as("callers wait only for the first probe").isDone();
		wait.replicas(2);
		assertThat(demanded()).isEqualTo(2);
	}

	@Test
	void timeoutOfAnUnknownPrimaryIsIgnored() {
		assertThat(this.replication.timedOut(null, 0)).isNull();
	}

	@Test
	void failedProbeOfAStalledReplicaDoesNotDisableWait() {
		probe().replicas(0);
		this.replication.timedOut(this.primary, 1);
		probe().unknown(DISCONNECTED);
		assertThat(demanded()).isOne();
		assertThat(log()).isEmpty();
	}

	@Test
	void rejectedWaitCausesOneWarningAndIsRetriedEachMinute() {
		probe().unknown(FORBIDDEN);
		assertThat(log()).hasSize(1);
		long start = System.nanoTime();
		probe().unknown(FORBIDDEN);
		assertThat(demanded()).isZero();
		assertThat(this.replication.trial()).isCompleted();
		assertThat(log()).singleElement().asString().contains("do not wait for the replicas", "+wait");
		assertThat(this.primary.claimProbe(start + Duration.ofSeconds(59).toNanos(), Duration.ZERO)).isFalse();
	}

	@Test
	void interruptedTrialIsRetriedEachSecond() {
		probe().unknown(DISCONNECTED);
		long start = System.nanoTime();
		probe().replicas(0);
		assertThat(demanded()).isEqualTo(2);
		long second = Duration.ofSeconds(1).toNanos();
		assertThat(this.primary.claimProbe(start + second - 1, Duration.ZERO)).isFalse();
		assertThat(this.primary.claimProbe(System.nanoTime() + second, Duration.ZERO)).isTrue();
	}

	@Test
	void exceptionOfTheClientEndsTheTrial() {
		Replication failing = new Replication(ONLINE, new RecordingTransport(), DIALECT, this.sentinels, null);
		assertThat(failing.probeIfDue(this.primary, 0)).isCompleted();
		assertThat(failing.demanded(this.primary)).isZero();
	}

	@Test
	void clientThatCannotWaitCausesOneWarningAndNoProbe() {
		Replication limited = new Replication(ONLINE, this.transport, DIALECT, this.sentinels, "The client is limited");
		assertThat(limited.probeIfDue(this.primary, 0)).isCompleted();
		limited.probeIfDue(this.primary, 0);
		assertThat(limited.demanded(this.primary)).isZero();
		assertThat(this.transport.hasCalls()).isFalse();
		assertThat(log()).singleElement().asString().contains("The client is limited");
	}

	@Test
	void revokedPermissionDisablesWaitWithoutFailingTheGrant() {
		probe().replicas(0);
		assertThat(this.replication.failed(FORBIDDEN)).isNull();
		assertThat(demanded()).isZero();
	}

	@Test
	void temporaryErrorFailsTheGrantAndKeepsWaitEnabled() {
		probe().replicas(0);
		for (Throwable error : List.of(DISCONNECTED, new IllegalStateException("READONLY This is a replica"))) {
			assertThat(this.replication.failed(error)).matches(StoreException::mayHaveExecuted)
				.matches(StoreException::isRetryable);
		}
		assertThat(demanded()).isEqualTo(2);
	}

	@Test
	void clusterFailoverDuringTheWaitIsAPauseWithAnUnknownOutcome() {
		Replication cluster = new Replication(ONLINE, new ScriptedTransport() {

			@Override
			public boolean cluster() {
				return true;
			}

		}, DIALECT, this.sentinels, null);
		Throwable demoted = new IllegalStateException("READONLY This is a replica");
		assertThat(cluster.failed(demoted)).isInstanceOf(StorePausedException.class)
			.matches(StoreException::mayHaveExecuted);
		assertThat(cluster.failed(DISCONNECTED)).isNotInstanceOf(StorePausedException.class);
		assertThat(this.replication.failed(demoted)).isNotInstanceOf(StorePausedException.class);
	}

	@Test
	void strictNumberIsNeverLowered() {
		Replication strict = replication(STRICT);
		assertThat(strict.timedOut(this.primary, 1)).hasMessageContaining("Only 1 of 2");
		assertThat(strict.failed(FORBIDDEN)).isNotNull();
		assertThat(strict.demanded(this.primary)).isEqualTo(2);
		assertThat(strict.rule()).isEqualTo(STRICT);
	}

	@Test
	void primaryThatHasLostAReplicaNeedsAMajorityOfTheSentinels() {
		SentinelVotes.cast(this.sentinels, 1, 2);
		assertThat(this.replication.objection(this.primary)).isNull();
		this.replication.timedOut(this.primary, 1);
		assertThat(this.replication.objection(this.primary)).hasMessageContaining("no majority of the Sentinels")
			.matches(StoreException::mayHaveExecuted);
		SentinelVotes.cast(this.sentinels, 2, 2);
		assertThat(this.replication.objection(this.primary)).isNull();
	}

	@Test
	void withoutAMajorityOnlyAnAcknowledgedGrantConfirmsALock() {
		SentinelVotes.cast(this.sentinels, 1, 2);
		assertThat(this.replication.readConfirmsUntil(NOW)).isEqualTo(NOW);
		assertThat(this.replication.grantConfirmsUntil(this.primary, NOW))
			.isEqualTo(NOW + PrimaryTracker.CONFIRMATION_VALIDITY.toNanos());
		this.replication.timedOut(this.primary, 1);
		assertThat(this.replication.grantConfirmsUntil(this.primary, NOW)).isEqualTo(NOW);
	}

	@Test
	void replicaThatWasLostBeforeTheInstanceStartedAlsoNeedsAMajority() {
		SentinelVotes.cast(this.sentinels, 1, 3);
		assertThat(this.replication.objection(this.primary)).isNotNull();
		assertThat(this.replication.objection(null)).isNull();
		assertThat(replication(ReplicaRule.NONE).objection(this.primary)).isNull();
	}

	@Test
	void lostReplicaCostsNoLockWithoutSentinels() {
		this.replication.timedOut(this.primary, 0);
		assertThat(this.replication.objection(this.primary)).isNull();
	}

}
