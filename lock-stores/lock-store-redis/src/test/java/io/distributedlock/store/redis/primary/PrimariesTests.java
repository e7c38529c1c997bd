package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.ScriptedTransport;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.protocol.ScriptText;
import io.distributedlock.store.redis.replica.ReplicaRule;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class PrimariesTests extends PrimaryFixture {

	private static final long LATER = NOW + Duration.ofSeconds(1).toNanos();

	private Primaries primaries = new Primaries(DIALECT, "nowhere", "jvm-1", replication(ONLINE));

	private CompletableFuture<?> meet(int bucket, ServerReport report) {
		return this.primaries.reported(bucket, report, NOW, NOW);
	}

	private static ServerReport paused(String id) {
		return new ServerReport(TIME, TIME + 1_500_000, id, 0, "", "");
	}

	private View view(int bucket, long now) {
		return this.primaries.arguments().view(bucket, now, false);
	}

	private String argument(int bucket, long now) {
		return Ascii.text(view(bucket, now).argument());
	}

	@Test
	void instanceIsStartingUntilItsStartupHasEnded() {
		meet(0, report("a", 0));
		assertThat(argument(1, NOW)).isEqualTo("0 sa=0,");
		this.primaries.started();
		assertThat(argument(1, NOW)).isEqualTo("0 ra=0,");
	}

	@Test
	void instanceThatHasNeverMetAPrimaryIsStillStarting() {
		this.primaries.started();
		assertThat(argument(0, NOW)).isEqualTo("0 s");
		assertThat(view(0, NOW).verifies()).isTrue();
		assertThat(view(0, NOW).primary()).isNull();
	}

	@Test
	void verifyingViewContainsTheExpectedStateAndThePauseOfEachPrimary() {
		meet(0, new ServerReport(TIME, 7, "a", 2, "volatile-lru", ""));
		meet(1, new ServerReport(TIME, 9, "b", 0, "", ""));
		assertThat(argument(0, LATER)).isEqualTo("0a,2,volatile-lru sa=7,b=9,");
	}

	@Test
	void verifiedPrimaryIsTrustedUnlessItLacksTheScript() {
		meet(0, report("a", 0));
		assertThat(view(0, NOW).verifies()).isFalse();
		assertThat(this.primaries.arguments().view(0, NOW, true).verifies()).isTrue();
	}

	@Test
	void viewsNameTheClusterNode() {
		meet(0, new ServerReport(TIME, 0, "a", 1, "", "node"));
		assertThat(argument(0, NOW)).matches("\\d{16}anode");
		assertThat(argument(0, LATER)).startsWith("0a,1,,node ");
	}

	@Test
	void pauseEndsTheTrust() {
		meet(0, report("a", 0));
		meet(0, paused("a"));
		assertThat(view(0, NOW).verifies()).isTrue();
	}

	@Test
	void errorEndsTheTrust() {
		meet(0, report("a", 0));
		this.primaries.distrust(1);
		assertThat(view(0, NOW).verifies()).isFalse();
		this.primaries.distrust(0);
		assertThat(view(0, NOW).verifies()).isTrue();
	}

	@Test
	void rejectedTrustEndsAndCorrectsTheClock() {
		meet(0, report("a", 0));
		this.primaries.distrusted(view(0, NOW), TIME + 5_000_000, NOW, NOW);
		assertThat(view(0, NOW).verifies()).isTrue();
		assertThat(this.primaries.of(0).clock().at(NOW)).isEqualTo(TIME + 5_000_000);
	}

	@Test
	void onlyAVerifyingCallRenewsTheTrust() {
		meet(0, report("a", 0));
		this.primaries.confirmed(0, view(0, NOW), LATER, LATER);
		View verifying = view(0, LATER);
		assertThat(verifying.verifies()).isTrue();
		this.primaries.confirmed(0, verifying, LATER, LATER);
		assertThat(view(0, LATER).verifies()).isFalse();
	}

	@Test
	void lateConfirmationDoesNotBringBackTheFormerPrimary() {
		meet(0, report("a", 0));
		View former = view(0, LATER);
		meet(0, paused("b"));
		this.primaries.confirmed(0, former, LATER, LATER);
		assertThat(this.primaries.of(0).id()).isEqualTo("b");
		assertThat(view(0, LATER).verifies()).isTrue();
	}

	@Test
	void bucketSharesTheTrustInItsPrimaryForTenSeconds() {
		meet(0, report("a", 0));
		meet(1, report("a", 0));
		long end = NOW + Duration.ofSeconds(10).toNanos();
		this.primaries.confirmed(0, view(0, end), end - 1, end - 1);
		assertThat(view(1, end - 1).verifies()).isFalse();
		assertThat(view(1, end).verifies()).isTrue();
		assertThat(view(0, end).verifies()).isFalse();
	}

	@Test
	void eachPrimaryIsVisitedInOneBucketUnlessItWasJustVerified() {
		meet(5, report("a", 0));
		meet(6, report("a", 0));
		meet(1023, paused("b"));
		assertThat(this.primaries.bucketsToVisit(NOW)).containsExactly(1023);
		assertThat(this.primaries.bucketsToVisit(LATER)).containsExactly(5, 1023);
		meet(5, paused("b"));
		meet(6, paused("b"));
		assertThat(this.primaries.bucketsToVisit(LATER)).containsExactly(5);
	}

	@Test
	void onlyANewPrimaryOrTheStartOfEvictionIsAChange() {
		meet(0, report("first", 0));
		assertThat(this.primaries.changes()).as("changes at startup").isZero();
		this.primaries.started();
		meet(0, report("a", 0));
		meet(1, report("a", 1));
		assertThat(this.primaries.changes()).isOne();
		meet(0, report("b", 0));
		assertThat(this.primaries.changes()).isEqualTo(2);
		meet(0, new ServerReport(TIME, 0, "b", 0, "volatile-lru", ""));
		assertThat(this.primaries.changes()).isEqualTo(3);
		meet(0, new ServerReport(TIME, 0, "b", 0, "volatile-ttl", ""));
		assertThat(this.primaries.changes()).isEqualTo(3);
	}

	@Test
	void pauseOfANewPrimaryIsLoggedOnceAfterStartup() {
		meet(0, paused("a"));
		this.primaries.started();
		meet(0, report("b", 0));
		assertThat(log()).isEmpty();
		meet(0, paused("c"));
		assertThat(log()).singleElement().asString().contains("grants no lock for 1500 ms");
		meet(1, paused("c"));
		assertThat(log()).hasSize(1);
	}

	@Test
	void unidentifiableServerNeedsNoViewAndCausesOneWarning() {
		assertThat(this.primaries.areIdentifiable()).isTrue();
		this.primaries.unidentifiable("first reason");
		this.primaries.unidentifiable("second reason");
		assertThat(view(0, NOW)).isNull();
		assertThat(log()).singleElement().asString().contains("first reason", "+info +time");
	}

	@Test
	void copiesProtectFromVolatilePoliciesOnlyOnAnIdentifiableServer() {
		List<String> policies = List.of("noeviction", "volatile-lru", "allkeys-lru");
		assertThat(policies).filteredOn(this.primaries.eviction()::evictsLocks).containsExactly("allkeys-lru");
		this.primaries.unidentifiable("no INFO");
		assertThat(policies).filteredOn(this.primaries.eviction()::evictsLocks)
			.containsExactly("volatile-lru", "allkeys-lru");
	}

	@Test
	void policyThatEvictsEveryKeyIsLoggedOncePerChangeAndPrimary() {
		meet(0, new ServerReport(TIME, 0, "a", 0, "allkeys-lfu", ""));
		this.primaries.started();
		for (String policy : List.of("volatile-lru", "allkeys-lru", "allkeys-lru", "", "allkeys-lru")) {
			meet(0, new ServerReport(TIME, 0, "a", 0, policy, ""));
			meet(1, report("b", 0));
		}
		meet(1, new ServerReport(TIME, 0, "c", 0, "allkeys-lru", ""));
		assertThat(log()).hasSize(3)
			.allSatisfy((line) -> assertThat(line).contains("nowhere has maxmemory-policy allkeys-lru",
					"Set maxmemory-policy to volatile-lru"));
	}

	@Test
	void onlyAPolicyThatEvictsEveryKeyFailsTheStartup() {
		this.primaries.eviction().requireSafe("volatile-lru");
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> this.primaries.eviction().requireSafe("allkeys-lru"));
	}

	@Test
	void unknownBucketWaitsForAsManyReplicasAsAnyPrimary() {
		assertThat(this.primaries.demandedReplicas(0)).isZero();
		CompletableFuture<?> trial = meet(0, report("a", 1));
		assertThat(trial).isNotDone();
		this.transport.take().waiting().replicas(0);
		meet(1, report("b", 2));
		assertThat(this.primaries.demandedReplicas(0)).isOne();
		assertThat(this.primaries.demandedReplicas(2)).isEqualTo(2);
	}

	@Test
	void strictNumberAppliesBeforeAnyPrimaryIsKnown() {
		this.primaries = new Primaries(DIALECT, "nowhere", "jvm-1", replication(new ReplicaRule(2, Duration.ZERO)));
		assertThat(this.primaries.demandedReplicas(0)).isEqualTo(2);
	}

	@Test
	void confirmationProbesAStalledReplica() {
		meet(0, report("a", 1));
		this.transport.take().waiting().replicas(0);
		this.primaries.replication().timedOut(this.primaries.of(0), 0);
		makeProbeDue(this.primaries.of(0));
		this.primaries.confirmed(0, view(0, LATER), LATER, LATER);
		this.transport.take().waiting().replicas(1);
		assertThat(this.primaries.demandedReplicas(0)).isOne();
	}

	@Test
	void onlyGuardedScriptsAndRecoveriesReceiveTheServerKey() {
		List<String> serverKey = List.of(Ascii.text(DIALECT.layout().server(3)));
		assertThat(complete(LockScript.LEASE, null))
			.isEqualTo(new Parameters(DIALECT.text(LockScript.LEASE), List.of(), List.of()));
		assertThat(complete(LockScript.LEASE, view(3, NOW)))
			.isEqualTo(new Parameters(LockScript.LEASE.text(ScriptClock.TIME, true, false), serverKey, List.of("0 s")));
		assertThat(complete(LockScript.RECOVER, null))
			.isEqualTo(new Parameters(DIALECT.text(LockScript.RECOVER), serverKey, List.of("s")));
	}

	@Test
	void scriptsKeepCopiesOnceAnyPrimaryCouldEvict() {
		meet(0, report("a", 0));
		assertThat(complete(LockScript.LEASE, null).keys()).isEmpty();
		meet(0, new ServerReport(TIME, 0, "a", 0, "volatile-lru", ""));
		meet(0, report("a", 0));
		Parameters parameters = complete(LockScript.LEASE, null);
		assertThat(parameters.text()).isSameAs(LockScript.LEASE.text(ScriptClock.TIME, false, true));
		assertThat(parameters.keys()).hasSize(2).first().asString().endsWith("copies");
	}

	@Test
	void scriptsWithoutTimeReceiveTheClockKey() {
		RedisDialect dialect = DIALECT.with(ScriptClock.KEY);
		this.primaries = TestPrimaries.unverified(this.transport, dialect);
		assertThat(complete(LockScript.LEASE, null).keys()).hasSize(1);
	}

	private Parameters complete(LockScript script, @Nullable View view) {
		List<byte[]> keys = new ArrayList<>();
		List<byte[]> arguments = new ArrayList<>();
		ScriptText text = this.primaries.arguments().complete(script, 3, view, keys, arguments);
		return new Parameters(text, ScriptedTransport.texts(keys), ScriptedTransport.texts(arguments));
	}

	private record Parameters(ScriptText text, List<String> keys, List<String> arguments) {
	}

}
