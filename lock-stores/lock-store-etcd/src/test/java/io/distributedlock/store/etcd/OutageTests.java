package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * What is left of a short outage when it is over.
 */
@Tag("all")
class OutageTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private static final Duration LONG = Duration.ofHours(1);

	private final List<AutoCloseable> resources = new ArrayList<>();

	@BeforeEach
	void needsEtcd() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
	}

	@AfterEach
	void close() throws Exception {
		for (int i = this.resources.size() - 1; i >= 0; i--) {
			this.resources.get(i).close();
		}
	}

	private <T extends AutoCloseable> T open(T resource) {
		this.resources.add(resource);
		return resource;
	}

	@Test
	@Tag("timing")
	void aKeyThatWasReleasedInAnOutageIsFreeSoonAfterIt() throws Exception {
		EtcdServer etcd = open(EtcdServer.start());
		Gateway gateway = open(new Gateway(etcd.port(), LONG));
		Client client = open(
				EtcdLockStore.clientBuilder().endpoints("http://" + gateway.address()).waitForReady(false).build());
		LockEngine engine = open(LockEngine.builder().store(EtcdLockStore.builder(client).build()).build());
		StoreFixture other = open(StoreFixture.of(etcd));
		Lease lease = engine.acquire(LockRequest.of("stock", 42).withTtl(Duration.ofMillis(1500)));
		gateway.cut();
		lease.close();
		TimeUnit.MILLISECONDS.sleep(500);
		gateway.mend();
		await().ignoreExceptions()
			.until(() -> client.getKVClient().get(KeyLayout.bytes("anything")).get(1, TimeUnit.SECONDS) != null);
		AttemptId attempt = AttemptId.random();
		await().atMost(Duration.ofSeconds(2)).until(() -> other.acquire(KEY, attempt) instanceof Granted);
	}

	@Test
	void whoLostTheLockByForceInAnOutageIsToldAfterIt() throws Exception {
		EtcdServer etcd = open(EtcdServer.start());
		Gateway gateway = open(new Gateway(etcd.port(), LONG));
		StoreFixture one = open(StoreFixture.of(etcd));
		StoreFixture two = open(new StoreFixture(
				EtcdLockStore.clientBuilder().endpoints("http://" + gateway.address()).waitForReady(false).build(),
				"http://" + gateway.address()));
		AttemptId held = AttemptId.random();
		Granted granted = (Granted) two.acquire(KEY, held);
		gateway.cut();
		assertThat(StoreFixture.get(one.store.forceRelease(KEY, granted.firstToken(), StoreFixture.TIMEOUT))).isTrue();
		gateway.mend();
		await().until(() -> two.revoked.contains(held));
	}

	@Test
	@Tag("timing")
	void signalsArriveAfterAChangeOfRolesAndALostConnection() throws Exception {
		GuardedEtcd etcd = open(new GuardedEtcd());
		Gateway gateway = open(new Gateway(etcd.port(), LONG));
		StoreFixture one = open(new StoreFixture(etcd.client(etcd.endpoint()).build(), etcd.endpoint()));
		StoreFixture two = open(
				new StoreFixture(etcd.client("http://" + gateway.address()).build(), "http://" + gateway.address()));
		AttemptId held = one.hold(KEY, StoreFixture.TTL);
		etcd.changeRoles(1);
		gateway.reset();
		await().atMost(Duration.ofSeconds(5)).until(() -> two.resumed.get() > 0);
		AttemptId waiting = AttemptId.random();
		two.enqueue(KEY, waiting);
		assertThat(one.release(KEY, held)).isEqualTo(new ReleaseReply.Released(true));
		await().atMost(Duration.ofSeconds(1)).until(() -> two.reserved.contains(waiting));
	}

}
