package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.test.KindsContractTests;

import static io.distributedlock.test.RealTimeBench.PERIOD;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * Every kind of lock, of three JVMs over one etcd.
 */
@Tag("all")
class KindsOnEtcdTests extends KindsContractTests {

	private static final Logger logger = LoggerFactory.getLogger(KindsOnEtcdTests.class);

	static EtcdServer etcd;

	private final List<Client> clients = new ArrayList<>();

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

	@Override
	protected LockStore createStore(String instance) {
		Client client = closing(EtcdLockStore.clientBuilder().endpoints(etcd.endpoint()).waitForReady(false).build());
		this.clients.add(client);
		return EtcdLockStore.builder(client).instanceId(instance).reservation(PERIOD).queueEntryTtl(PERIOD).build();
	}

	@Override
	protected void assertNothingLeft() {
		assertThat(etcd.etcdctl("get", "/distributed-lock/", "--prefix", "--keys-only").lines())
			.noneMatch((key) -> key.matches("/distributed-lock/[lqs]/.*"));
	}

	@Override
	protected Duration longHold() {
		// The longest lease that the record of a shared lock can be on lives for 3 s, the
		// ttl in whole seconds, and a margin of 2 s.
		return Duration.ofSeconds(6);
	}

	@Test
	void fairRequestThatOverlapsItsAbandonmentLeavesNoQueueEntry() {
		EtcdLockStore store = closing((EtcdLockStore) createStore("overlapping"));
		// The store queues callers only after an engine has subscribed to it.
		closing(LockEngine.builder().store(store).build());
		try (Lease held = acquire(jvm(0), request("overlap").withFair(true))) {
			AttemptId attempt = AttemptId.random();
			List<AcquireCommand> request = List.of(new AcquireCommand(held.key(), attempt, PERIOD, 1, false, PERIOD));
			AbandonCommand abandon = new AbandonCommand(held.key(), attempt, PERIOD);
			eventually().until(
					() -> store.acquireInOrder(request).toCompletableFuture().join().get(0) instanceof Refused refused
							&& refused.queued());
			store.abandon(abandon);
			store.acquireInOrder(request).toCompletableFuture().join();
			store.abandon(abandon).toCompletableFuture().join();
			assertThat(etcd.etcdctl("get", "/distributed-lock/q/", "--prefix", "--keys-only")).isBlank();
		}
	}

	@Test
	void readersOfAJvmThatDiesLetTheWriterInAndThoseOfOthersKeepTheirShares() throws Exception {
		LockRequest write = request("book");
		LockRequest read = write.withMode(LockMode.READ).withTtl(Duration.ofSeconds(2));
		Lease living = acquire(jvm(1), read);
		// The record is on a lease of the one that came last.
		Lease dying = acquire(jvm(0), read);
		// Nothing of this JVM reaches etcd any more.
		this.clients.get(0).close();
		long killed = System.nanoTime();
		eventually().until(() -> !dying.isHeld());
		Future<?> writer = run(() -> {
			jvm(2).acquire(write).close();
			return null;
		});
		eventually()
			.until(() -> jvm(1).find(write.key(), null).filter((lock) -> lock.shares().size() == 1).isPresent());
		logger.info("The share of a dead JVM with a ttl of 2 s was gone after {} ms",
				(System.nanoTime() - killed) / 1_000_000);
		assertThat(living.isHeld()).isTrue();
		assertThat(writer).isNotDone();
		living.close();
		all(List.of(writer));
	}

}
