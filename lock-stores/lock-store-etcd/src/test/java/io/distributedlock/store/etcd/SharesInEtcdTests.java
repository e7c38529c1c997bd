package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.List;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.etcd.server.EtcdServer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Where shares are in etcd, and what becomes of them when something else is done to it.
 */
@Tag("gate")
class SharesInEtcdTests {

	static EtcdServer etcd;

	@BeforeAll
	static void start() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		etcd = EtcdServer.start();
	}

	@AfterAll
	static void stop() {
		if (etcd != null) {
			etcd.close();
		}
	}

	@Test
	void aShareWhoseRecordIsGoneIsLostAndDoesNotComeToLifeAgain() {
		LockKey key = LockKey.of("gone", 1);
		try (StoreFixture first = StoreFixture.of(etcd); StoreFixture second = StoreFixture.of(etcd)) {
			AttemptId reader = AttemptId.random();
			assertThat(share(first, key, reader, false)).isInstanceOf(Granted.class);
			etcd.etcdctl("del", "/distributed-lock/l/" + key.id());
			AttemptId other = AttemptId.random();
			assertThat(share(second, key, other, false)).isInstanceOf(Granted.class);
			assertThat(renew(first, key, reader)).isEqualTo(RenewReply.NOT_OWNER);
			assertThat(renew(second, key, other)).isEqualTo(RenewReply.RENEWED);
			StoreFixture.get(first.store.abandonShared(new AbandonCommand(key, reader, StoreFixture.TIMEOUT)));
			assertThat(shares(key)).singleElement().asString().endsWith(other.toString());
		}
	}

	@Test
	void theRecordOutlivesTheJvmThatWroteItLast() throws InterruptedException {
		LockKey key = LockKey.of("moves", 1);
		Duration ttl = Duration.ofSeconds(2);
		try (StoreFixture living = StoreFixture.of(etcd)) {
			AttemptId reader = AttemptId.random();
			try (StoreFixture leaving = StoreFixture.of(etcd)) {
				assertThat(share(living, key, reader, false, ttl)).isInstanceOf(Granted.class);
				AttemptId last = AttemptId.random();
				assertThat(share(leaving, key, last, false, ttl)).isInstanceOf(Granted.class);
				StoreFixture.get(leaving.store
					.releaseShared(new ReleaseCommand(key, last, Duration.ZERO, StoreFixture.TIMEOUT)));
			}
			long end = System.nanoTime() + Duration.ofSeconds(7).toNanos();
			while (System.nanoTime() < end) {
				assertThat(renew(living, key, reader, ttl)).isEqualTo(RenewReply.RENEWED);
				// The interval between renewals.
				Thread.sleep(300);
			}
			try (StoreFixture writer = StoreFixture.of(etcd)) {
				assertThat(writer.acquire(key, AttemptId.random())).isInstanceOf(Refused.class);
			}
		}
	}

	private static List<String> shares(LockKey key) {
		return etcd.etcdctl("get", "/distributed-lock/s/" + key.id() + "/", "--prefix", "--keys-only")
			.lines()
			.filter((line) -> !line.isBlank())
			.toList();
	}

	private static AcquireReply share(StoreFixture jvm, LockKey key, AttemptId attempt, boolean queue) {
		return share(jvm, key, attempt, queue, StoreFixture.TTL);
	}

	private static AcquireReply share(StoreFixture jvm, LockKey key, AttemptId attempt, boolean queue, Duration ttl) {
		return StoreFixture.get(jvm.store
			.acquireShared(new SharedAcquireCommand(key, attempt, Share.READERS, ttl, queue, StoreFixture.TIMEOUT)));
	}

	private static RenewReply renew(StoreFixture jvm, LockKey key, AttemptId attempt) {
		return renew(jvm, key, attempt, StoreFixture.TTL);
	}

	private static RenewReply renew(StoreFixture jvm, LockKey key, AttemptId attempt, Duration ttl) {
		return StoreFixture
			.get(jvm.store.renewShared(List.of(new RenewCommand(key, attempt, ttl, StoreFixture.TIMEOUT))))
			.get(0);
	}

}
