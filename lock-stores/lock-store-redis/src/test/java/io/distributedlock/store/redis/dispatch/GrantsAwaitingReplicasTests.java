package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.RedisTransport.ReplicatedAnswer;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.client.ScriptedTransport.ScriptCall;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.sentinel.SentinelVotes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Each test sends one call with two operations to a primary with two replicas.
 */
class GrantsAwaitingReplicasTests {

	private static final RedisDialect DIALECT = RedisDialect.common(new KeyLayout("lock:", false));

	private static final Duration TIMEOUT = Duration.ofMillis(500);

	private final ScriptedTransport transport = new ScriptedTransport();

	private final PrimaryTracker sentinels = new PrimaryTracker();

	private final StubOperation granted = new StubOperation(LockScript.RENEW, false);

	private final StubOperation rejected = new StubOperation(LockScript.RENEW, false);

	private Primaries primaries;

	private Dispatcher dispatcher;

	@AfterEach
	void close() {
		this.dispatcher.close();
	}

	private ScriptCall send(int replicas) {
		this.primaries = new Primaries(DIALECT, "nowhere", "jvm-1",
				new Replication(new ReplicaRule(replicas, TIMEOUT), this.transport, DIALECT, this.sentinels, null));
		this.dispatcher = new Dispatcher(this.transport, this.primaries, new Heartbeat(this.transport, TIMEOUT));
		this.primaries.reported(0, new ServerReport(1000, 0, "a", 2, "", ""), 0, 0);
		if (replicas == ReplicaRule.ONLINE) {
			this.transport.take().waiting().replicas(0);
		}
		this.dispatcher.sendTogether(List.of(this.granted, this.rejected));
		return this.transport.take();
	}

	private ReplicatedAnswer grant(int replicas) {
		ScriptCall call = send(replicas);
		call.reply("Y\nN");
		return call.waiting();
	}

	private void assertOutcomeUnknown(String message) {
		assertThat(this.granted.failure()).hasMessageContaining(message)
			.isInstanceOfSatisfying(StoreException.class, (failure) -> assertThat(failure.mayHaveExecuted()).isTrue());
		assertThat(this.rejected).isCompletedWithValue("N");
	}

	@Test
	void onlyTheGrantWaitsForTheReplicas() {
		ReplicatedAnswer wait = grant(ReplicaRule.ONLINE);
		assertThat(this.rejected).isCompletedWithValue("N");
		assertThat(this.granted).isNotDone();
		assertThat(wait.wanted()).isTrue();
		wait.replicas(2);
		assertThat(this.granted).isCompletedWithValue("Y");
		assertThat(wait.wanted()).isFalse();
	}

	@Test
	void waitEndsBeforeTheDeadlineOfTheCall() {
		ReplicatedAnswer wait = grant(ReplicaRule.ONLINE);
		assertThat(wait.demanded()).isEqualTo(2);
		assertThat(wait.patience()).isEqualTo(TIMEOUT);
		assertThat(wait.deadline()).isEqualTo(this.rejected.deadline());
		assertThat(Duration.ofNanos(wait.deadline() - wait.waitUntil())).isBetween(Duration.ofSeconds(1),
				Duration.ofSeconds(24));
	}

	@Test
	void shortTtlShortensTheWaitByDefault() {
		this.granted.ttl = Duration.ofSeconds(20);
		long start = System.nanoTime();
		ReplicatedAnswer wait = grant(ReplicaRule.ONLINE);
		assertThat(this.granted.usefulUntil - Duration.ofSeconds(10).toNanos()).isBetween(start, System.nanoTime());
		assertThat(wait.waitUntil() - this.granted.usefulUntil).isNegative();
		assertThat(this.rejected.usefulUntil).isEqualTo(this.rejected.deadline());
	}

	@ParameterizedTest
	@CsvSource({ "100, 20", "2000, 100" })
	void grantIsDeliveredWithoutTheReplicaShortlyBeforeHalfOfItsTtl(long ttlMillis, long marginMillis) {
		this.granted.ttl = Duration.ofMillis(ttlMillis);
		GrantsAwaitingReplicas grants = (GrantsAwaitingReplicas) grant(ReplicaRule.ONLINE);
		long last = this.granted.usefulUntil - Duration.ofMillis(marginMillis).toNanos();
		grants.stopWaitingIfDue(last);
		assertThat(this.granted).isNotDone();
		grants.stopWaitingIfDue(last + 1);
		assertThat(this.granted).isCompletedWithValue("Y");
		assertThat(this.primaries.demandedReplicas(0)).isOne();
	}

	@Test
	void slowScriptExcludesNoReplica() {
		((GrantsAwaitingReplicas) send(ReplicaRule.ONLINE).waiting()).stopWaitingIfDue(this.granted.deadline());
		assertThat(this.primaries.demandedReplicas(0)).isEqualTo(2);
	}

	@Test
	void strictNumberWaitsRegardlessOfTheTtl() {
		this.granted.ttl = Duration.ofMillis(100);
		GrantsAwaitingReplicas grants = (GrantsAwaitingReplicas) grant(2);
		grants.stopWaitingIfDue(this.granted.usefulUntil);
		assertThat(this.granted).isNotDone();
		assertThat(Duration.ofNanos(grants.waitUntil() - this.granted.usefulUntil))
			.isGreaterThan(Duration.ofSeconds(30));
	}

	@Test
	void callWithoutAGrantEndsWithTheScript() {
		ScriptCall call = send(ReplicaRule.ONLINE);
		call.reply("N\nN");
		assertThat(call.waiting().wanted()).isFalse();
	}

	@Test
	void missingScriptIsSentAgainAndStillWaits() {
		ScriptCall first = send(ReplicaRule.ONLINE);
		first.fail("NOSCRIPT No matching script");
		first.waiting().replicas(2);
		ScriptCall second = this.transport.take();
		assertThat(second.waiting().wanted()).isTrue();
		second.reply("Y\nN");
		assertThat(this.granted).isNotDone();
		second.waiting().replicas(2);
		assertThat(this.granted).isCompletedWithValue("Y");
	}

	@Test
	void stalledReplicaCostsNoLockAndIsNoLongerAwaited() {
		grant(ReplicaRule.ONLINE).replicas(1);
		assertThat(this.granted).isCompletedWithValue("Y");
		assertThat(this.primaries.demandedReplicas(0)).isOne();
	}

	@Test
	void stalledReplicaFailsTheGrantWithoutAMajorityOfTheSentinels() {
		SentinelVotes.cast(this.sentinels, 1, 2);
		grant(ReplicaRule.ONLINE).replicas(1);
		assertOutcomeUnknown("no majority of the Sentinels");
	}

	@Test
	void strictNumberAcceptsExactlyThatManyReplicas() {
		grant(2).replicas(2);
		assertThat(this.granted).isCompletedWithValue("Y");
	}

	@Test
	void strictNumberFailsTheGrantWithFewerReplicas() {
		ReplicatedAnswer wait = grant(2);
		wait.replicas(1);
		assertOutcomeUnknown("Only 1 of 2");
		assertThat(wait.wanted()).isFalse();
	}

	@Test
	void lostConnectionFailsTheGrant() {
		grant(ReplicaRule.ONLINE).unknown(new IllegalStateException("Connection disconnected"));
		assertOutcomeUnknown("could not confirm");
	}

	@Test
	void forbiddenWaitCostsNoLockByDefault() {
		grant(ReplicaRule.ONLINE).unknown(new IllegalStateException("NOPERM no permission for 'wait'"));
		assertThat(this.granted).isCompletedWithValue("Y");
	}

}
