package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.zookeeper.session.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A read of ZooKeeper can be outdated, so only a write may grant or renew a lock.
 */
@Tag("gate")
class StaleReadTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private static final int HOLDS = 150;

	@RegisterExtension
	static final StandaloneServer server = new StandaloneServer();

	private final Cluster cluster = new Cluster(server.connectString());

	private final AtomicInteger holders = new AtomicInteger();

	private final AtomicInteger overlaps = new AtomicInteger();

	@AfterEach
	void close() throws Exception {
		this.cluster.close();
	}

	@Test
	void renewalFailsIfItsReadSucceedsAndItsWriteDoesNot() throws Exception {
		ZooKeeperLockStore store = this.cluster.store("holder");
		LockKey key = LockKey.of("stock");
		AttemptId attempt = AttemptId.random();
		assertThat(Cluster.acquire(store, key, attempt, TTL)).isInstanceOf(AcquireReply.Granted.class);
		assertThat(Cluster.renew(store, key, attempt, TTL)).isEqualTo(RenewReply.RENEWED);
		Session session = store.context().local(key.id()).grant(attempt).session();
		session.zk().delete(session.proof().getPath(), -1);
		assertThat(Cluster.answer(store.renew(List.of(new RenewCommand(key, attempt, TTL, Cluster.TIMEOUT)))))
			.singleElement()
			.isNotEqualTo(RenewReply.RENEWED);
	}

	@Test
	void readerAndWriterThatRaceForAFreeLockNeverOverlap() {
		LockEngine reader = this.cluster.engine("reader");
		LockEngine writer = this.cluster.engine("writer");
		CompletableFuture<Integer> reads = CompletableFuture.supplyAsync(() -> holdRepeatedly(reader, LockMode.READ));
		assertThat(holdRepeatedly(writer, LockMode.WRITE)).isEqualTo(HOLDS);
		assertThat(reads.join()).isEqualTo(HOLDS);
		assertThat(this.overlaps).hasValue(0);
	}

	private int holdRepeatedly(LockEngine engine, LockMode mode) {
		LockRequest request = LockRequest.of("catalog").withMode(mode).withTtl(TTL).withWaitTime(Duration.ZERO);
		long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
		int holds = 0;
		while (holds < HOLDS && System.nanoTime() - end < 0) {
			Optional<Lease> lease = engine.tryAcquire(request);
			if (lease.isPresent()) {
				holds++;
				if (this.holders.incrementAndGet() > 1) {
					this.overlaps.incrementAndGet();
				}
				// Gives the rival time for a round trip during the hold.
				LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
				this.holders.decrementAndGet();
				lease.get().release();
			}
		}
		return holds;
	}

}
