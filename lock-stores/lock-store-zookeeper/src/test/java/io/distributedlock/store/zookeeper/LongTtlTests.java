package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.store.zookeeper.session.Session;
import org.apache.zookeeper.KeeperException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Locks whose ttl is longer than any session that the server allows.
 */
@Tag("all")
class LongTtlTests {

	private static final Logger logger = LoggerFactory.getLogger(LongTtlTests.class);

	private static final Duration TICK = Duration.ofMillis(500);

	private static final Duration LONGEST_SESSION = Duration.ofSeconds(2);

	private static final Duration TTL = Duration.ofSeconds(5);

	private static final Duration LONG = Duration.ofMinutes(14);

	private static ZooKeeperServerProcess server;

	private final Cluster cluster = new Cluster(server.connectString());

	private final LockKey key = LockKey.of("lasting", AttemptId.random().toString());

	private final AttemptId attempt = AttemptId.random();

	@BeforeAll
	static void start() {
		server = ZooKeeperServerProcess.start(TICK,
				Map.of("minSessionTimeout", "500", "maxSessionTimeout", String.valueOf(LONGEST_SESSION.toMillis())),
				false);
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@AfterEach
	void close() throws Exception {
		this.cluster.close();
	}

	private ZooKeeperLockStore store(String instance) {
		return this.cluster.store(instance, (builder) -> builder.tickTime(TICK));
	}

	private AcquireReply acquireOther(ZooKeeperLockStore other) {
		return Cluster.acquire(other, this.key, AttemptId.random(), LONG);
	}

	private static AcquireReply acquire(ZooKeeperLockStore store, LockKey key, AttemptId attempt, Share share,
			Duration ttl) {
		return Cluster.acquireShared(store, new SharedAcquireCommand(key, attempt, share, ttl, false, Cluster.TIMEOUT));
	}

	/** Ends the session of a holder, and waits until it has the next one. */
	private void endSession(ZooKeeperLockStore store) throws Exception {
		Session before = store.session(LONG);
		this.cluster.expire(before);
		await().until(() -> {
			Session next = store.session(LONG);
			return next != null && next != before && next.isConnected();
		});
	}

	@Test
	void aHolderKeepsItsLockThoughItsSessionEndsAndCanRenewAndReleaseIt() throws Exception {
		ZooKeeperLockStore store = store("jvm-1");
		ZooKeeperLockStore other = store("jvm-2");
		Granted granted = (Granted) Cluster.acquire(store, this.key, this.attempt, LONG);
		assertThat(store.check()).as("advice").isEmpty();
		for (int i = 0; i < 2; i++) {
			endSession(store);
			assertThat(acquireOther(other)).isInstanceOf(Refused.class);
			assertThat(Cluster.renew(store, this.key, this.attempt, LONG)).isEqualTo(RenewReply.RENEWED);
		}
		assertThat(Cluster.answer(other.inspect(this.key, Cluster.TIMEOUT)))
			.hasValueSatisfying((lock) -> assertThat(lock.firstToken()).isEqualTo(granted.firstToken()));
		endSession(store);
		assertThat(Cluster
			.answer(store.release(new ReleaseCommand(this.key, this.attempt, Duration.ZERO, Cluster.TIMEOUT))))
			.isInstanceOf(ReleaseReply.Released.class);
		assertThat(acquireOther(other)).isInstanceOfSatisfying(Granted.class,
				(next) -> assertThat(next.firstToken()).isGreaterThan(granted.firstToken()));
	}

	@Test
	void aRenewalThatHasWaitedForTheNextSessionCountsInFull() throws Exception {
		ZooKeeperLockStore store = store("jvm-1");
		ZooKeeperLockStore other = store("jvm-2");
		assertThat(Cluster.acquire(store, this.key, this.attempt, TTL)).isInstanceOf(Granted.class);
		Session before = store.session(TTL);
		this.cluster.expire(before);
		await().pollInterval(Duration.ofMillis(1)).until(() -> !before.isConnected());
		assertThat(Cluster.renew(store, this.key, this.attempt, LONG)).isEqualTo(RenewReply.RENEWED);
		// The lock would have expired by now with its first ttl.
		Thread.sleep(TTL.plusSeconds(1).toMillis());
		assertThat(acquireOther(other)).isInstanceOf(Refused.class);
	}

	@Test
	void theLockOfADeadJvmIsKeptForItsTtlAndThenFreeAlsoForAJvmThatHasNeverSeenIt() throws InterruptedException {
		ZooKeeperLockStore dead = store("jvm-1");
		long began = System.nanoTime();
		assertThat(Cluster.acquire(dead, this.key, this.attempt, TTL)).isInstanceOf(Granted.class);
		dead.close();
		// By now its session has ended for long.
		Thread.sleep(TTL.minusSeconds(1).toMillis());
		ZooKeeperLockStore other = store("jvm-2");
		assertThat(acquireOther(other)).isInstanceOf(Refused.class);
		await().pollInterval(Duration.ofMillis(50)).until(() -> acquireOther(other) instanceof Granted);
		Duration taken = Duration.ofNanos(System.nanoTime() - began);
		logger.info("A JVM with a ttl of {} ms has died: its lock was free after {} ms", TTL.toMillis(),
				taken.toMillis());
		assertThat(taken).isBetween(TTL, TTL.plusSeconds(2));
	}

	@Test
	void sharesAreKeptForTheirTtlToo() throws Exception {
		ZooKeeperLockStore store = store("jvm-1");
		ZooKeeperLockStore dead = store("jvm-2");
		ZooKeeperLockStore other = store("jvm-3");
		Share two = new Share.Permits(2);
		assertThat(acquire(store, this.key, this.attempt, two, LONG)).isInstanceOf(Granted.class);
		long began = System.nanoTime();
		assertThat(acquire(dead, this.key, AttemptId.random(), two, TTL)).isInstanceOf(Granted.class);
		dead.close();
		endSession(store);
		await().pollInterval(Duration.ofMillis(50))
			.until(() -> acquire(other, this.key, AttemptId.random(), two, LONG) instanceof Granted);
		assertThat(Duration.ofNanos(System.nanoTime() - began)).isBetween(TTL, TTL.plusSeconds(2));
		assertThat(Cluster
			.answer(store.renewShared(List.of(new RenewCommand(this.key, this.attempt, LONG, Cluster.TIMEOUT)))))
			.containsExactly(RenewReply.RENEWED);
		assertThat(acquireOther(other)).isInstanceOf(Refused.class);
	}

	@Test
	void aHolderInItsNextSessionIsToldOfAForcedRelease() throws Exception {
		ZooKeeperLockStore store = store("jvm-1");
		ZooKeeperLockStore other = store("jvm-2");
		LockEngine engine = this.cluster.engine(store);
		Lease lease = engine.acquire(LockRequest.of("lasting", this.key.parts().get(0)).withTtl(LONG).withRenew(false));
		endSession(store);
		Session next = store.session(LONG);
		await().until(() -> next.load(this.key.id()).join().held().session().equals(next.name()));
		assertThat(lease.state()).isEqualTo(LeaseState.HELD);
		assertThat(Cluster.answer(other.forceRelease(this.key, lease.fencingToken(), Cluster.TIMEOUT))).isTrue();
		await().until(() -> lease.state() == LeaseState.LOST);
		assertThat(lease.release()).isFalse();
	}

	@Test
	void whileSessionsEndUnderLoadNobodyOverlapsAndNothingIsLeftBehind() throws Exception {
		List<ZooKeeperLockStore> stores = List.of(store("jvm-1"), store("jvm-2"));
		List<LockEngine> jvms = stores.stream().map((store) -> this.cluster.engine(store)).toList();
		LoadUnderFaults load = new LoadUnderFaults(jvms, 4, "lasting");
		for (int i = 0; i < 12; i++) {
			endSession(stores.get(i % 2));
			long before = load.count("success");
			await().atMost(Duration.ofSeconds(30)).until(() -> load.count("success") > before + 50);
		}
		load.stop();
		logger.info("12 sessions ended under 8 threads: {}", load);
		assertThat(load.wrong()).isEmpty();
		for (int i = 0; i < LoadUnderFaults.KEYS; i++) {
			LockKey each = LockKey.of("lasting", i);
			await().until(() -> Cluster.answer(stores.get(0).inspect(each, Cluster.TIMEOUT)).isEmpty());
		}
	}

	@Test
	void whatADeadJvmHasLeftGoesThoughNobodyAsksForItsKey() {
		ZooKeeperLockStore dead = store("jvm-1");
		ZooKeeperLockStore other = store("jvm-2");
		Cluster.acquire(dead, this.key, this.attempt, Duration.ofMillis(1500));
		dead.close();
		String node = other.context().layout().held(this.key.id());
		// One bucket, then its answer: all at once would flood a session this short.
		await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(1)).until(() -> {
			other.leftovers().sweep();
			Session session = other.sessions().main().current();
			return session != null && isGone(session, node);
		});
	}

	private static boolean isGone(Session session, String node) throws InterruptedException {
		try {
			return session.zk().exists(node, false) == null;
		}
		catch (KeeperException ex) {
			return false;
		}
	}

}
