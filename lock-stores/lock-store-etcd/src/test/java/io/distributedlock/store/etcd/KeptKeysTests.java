package io.distributedlock.store.etcd;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.testsupport.KeptKind;
import io.etcd.jetcd.options.LeaseOption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Rule C17: a window ends on time and its keys are deleted, without a timer for the key.
 */
@Tag("all")
class KeptKeysTests {

	private static final LockKey KEY = LockKey.of("payment", 1);

	private static final Duration WINDOW = Duration.ofSeconds(3);

	private EtcdServer etcd;

	private StoreFixture keeper;

	private StoreFixture other;

	@BeforeEach
	void start() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		this.etcd = EtcdServer.start();
		this.keeper = StoreFixture.of(this.etcd);
		this.other = StoreFixture.of(this.etcd);
	}

	@AfterEach
	void stop() {
		if (this.etcd != null) {
			this.keeper.close();
			this.other.close();
			this.etcd.close();
		}
	}

	@ParameterizedTest
	@EnumSource(KeptKind.class)
	void windowOfAClosedInstanceDoesNotEndEarlyAndItsKeysAreDeleted(KeptKind kind) {
		long start = System.nanoTime();
		kind.keep(this.keeper.store, KEY, WINDOW).join();
		kind.keep(this.keeper.store, LockKey.of("payment", 2), WINDOW).join();
		this.keeper.store.close();
		await().pollInterval(Duration.ofMillis(20)).until(() -> kind.isGranted(this.other.store, KEY));
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(WINDOW);
		await().until(() -> !keys().contains("payment:2"));
	}

	@ParameterizedTest
	@EnumSource(KeptKind.class)
	void instanceThatFirstSeesAKeyLateInItsWindowUsesTheRemainingTime(KeptKind kind) {
		// Two windows of 24 hours on a lease with ten minutes left: one has elapsed.
		String lease = this.etcd.etcdctl("lease", "grant", "600").split(" ")[1];
		LockKey elapsed = LockKey.of("payment", 2);
		putWindow(kind, KEY, lease, Duration.ofMinutes(5));
		putWindow(kind, elapsed, lease, Duration.ofSeconds(602));
		assertThat(kind.isGranted(this.other.store, elapsed)).isTrue();
		assertThat(kind.acquire(this.other.store, KEY, AttemptId.random()).join()).isInstanceOfSatisfying(
				AcquireReply.Refused.class,
				(refused) -> assertThat(refused.freeIn()).isBetween(Duration.ofMinutes(4), Duration.ofSeconds(301)));
	}

	private void putWindow(KeptKind kind, LockKey key, String lease, Duration margin) {
		AttemptId attempt = AttemptId.random();
		String record = "/distributed-lock/l/" + key.id();
		if (kind == KeptKind.EXCLUSIVE) {
			this.etcd.etcdctl("put", "--lease=" + lease, record,
					"1 COOLING " + attempt + " - 86400000 0 0 0 0 0 " + margin.toMillis());
		}
		else {
			this.etcd.etcdctl("put", "--lease=" + lease, record, "1 SHARED - gone 86400000 1 0 0 0 0");
			this.etcd.etcdctl("put", "--lease=" + lease, "/distributed-lock/s/" + key.id() + "/" + attempt,
					"1 COOLING " + attempt + " gone 86400000 1 0 " + margin.toMillis());
		}
	}

	@Test
	void keptPermitOutlivesThePermitsThatWereHeldWithIt() {
		AttemptId kept = AttemptId.random();
		AttemptId held = AttemptId.random();
		assertThat(acquireOneOfTwo(this.keeper, kept)).isInstanceOf(AcquireReply.Granted.class);
		assertThat(acquireOneOfTwo(this.other, held)).isInstanceOf(AcquireReply.Granted.class);
		KeptKind.PERMIT.release(this.keeper.store, KEY, kept, Duration.ofHours(1)).join();
		assertThat(secondsLeftOfTheRecord()).isGreaterThan(3500);
		KeptKind.PERMIT.release(this.other.store, KEY, held, Duration.ZERO).join();
		// The record has moved to a window lease, which is at most 1/1024 longer.
		assertThat(secondsLeftOfTheRecord()).isBetween(3500L, 3605L);
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.other.store, KEY)).isFalse();
	}

	private static AcquireReply acquireOneOfTwo(StoreFixture fixture, AttemptId attempt) {
		return StoreFixture.get(fixture.store.acquireShared(new SharedAcquireCommand(KEY, attempt, new Share.Permits(2),
				StoreFixture.TTL, false, StoreFixture.TTL)));
	}

	private long secondsLeftOfTheRecord() {
		return StoreFixture.get(this.other.client.getLeaseClient().timeToLive(leaseOf(KEY), LeaseOption.DEFAULT))
			.getTTL();
	}

	private long leaseOf(LockKey key) {
		return StoreFixture.get(this.other.client.getKVClient().get(KeyLayout.bytes("/distributed-lock/l/" + key.id())))
			.getKvs()
			.get(0)
			.getLease();
	}

	@Test
	void leaseIsRevokedOnTimeAlthoughItsTtlWasRestarted() {
		KeptKind.EXCLUSIVE.keep(this.keeper.store, KEY, WINDOW).join();
		long lease = leaseOf(KEY);
		// Only the lease removes this key. A keep-alive has the effect of a new leader.
		this.etcd.etcdctl("put", "--lease=" + Long.toHexString(lease), "/distributed-lock/l/untimed", "-");
		await().atMost(Duration.ofSeconds(20)).until(() -> {
			this.other.client.getLeaseClient().keepAliveOnce(lease);
			return !keys().contains("untimed");
		});
	}

	@Test
	void releaseUsesANewLeaseAfterAnOperatorHasRevokedOne() {
		Duration day = Duration.ofHours(24);
		KeptKind.EXCLUSIVE.keep(this.keeper.store, KEY, day).join();
		this.etcd.etcdctl("lease", "revoke", Long.toHexString(leaseOf(KEY)));
		AttemptId attempt = this.keeper.hold(KEY, StoreFixture.TTL);
		assertThat(KeptKind.EXCLUSIVE.release(this.keeper.store, KEY, attempt, day)).failsWithin(StoreFixture.TTL)
			.withThrowableThat()
			.havingCause()
			.isInstanceOfSatisfying(StoreException.class, (ex) -> assertThat(ex.isRetryable()).isTrue());
		KeptKind.EXCLUSIVE.release(this.keeper.store, KEY, attempt, day).join();
		assertThat(KeptKind.EXCLUSIVE.isGranted(this.other.store, KEY)).isFalse();
	}

	@Test
	void userWithPermissionsOnlyForThePrefixCanKeepKeysAndQueryTheirLeases() throws Exception {
		try (GuardedEtcd guarded = new GuardedEtcd();
				StoreFixture one = new StoreFixture(guarded.client(guarded.endpoint()).build(), guarded.endpoint());
				StoreFixture two = new StoreFixture(guarded.client(guarded.endpoint()).build(), guarded.endpoint())) {
			KeptKind.EXCLUSIVE.keep(one.store, KEY, Duration.ofHours(24)).join();
			assertThat(KeptKind.EXCLUSIVE.isGranted(two.store, KEY)).isFalse();
		}
	}

	private String keys() {
		return this.etcd.etcdctl("get", "--prefix", "--keys-only", "/distributed-lock/");
	}

}
