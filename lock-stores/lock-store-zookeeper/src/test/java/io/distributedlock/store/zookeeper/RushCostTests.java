package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.testsupport.LongQueue;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Rule Z12: queued commands of one key share their round trips.
 */
@Tag("all")
class RushCostTests {

	@AutoClose
	private static final ZooKeeperServerProcess server = ZooKeeperServerProcess.start();

	@AutoClose
	private final TcpProxy proxy = new TcpProxy(server.port());

	private final LockKey key = LockKey.of("desk", AttemptId.random().toString());

	@ParameterizedTest
	@ValueSource(ints = { 60, 600 })
	void abandonedEntriesAreRemovedTogether(int count) {
		try (LongQueue<ZooKeeperLockStore> queue = new LongQueue<>(store(), count)) {
			queue.refresh();
			this.proxy.delayRequests(() -> Duration.ofMillis(10));
			int before = this.proxy.roundTrips();
			queue.abandonAllButLast();
			assertThat(this.proxy.roundTrips() - before).isLessThan(40);
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 60, 600 })
	void entriesOfATimedOutRequestAreRemovedTogether(int count) {
		try (LongQueue<ZooKeeperLockStore> queue = new LongQueue<>(store(), count)) {
			queue.refresh();
			int before = this.proxy.roundTrips();
			this.proxy.holdReplies();
			assertThatException().isThrownBy(queue.request(Duration.ofSeconds(1))::join)
				.withCauseInstanceOf(StoreException.class);
			this.proxy.resume();
			queue.assertNoCallerIsQueued();
			assertThat(this.proxy.roundTrips() - before).isLessThan(40);
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 60, 600 })
	void rejectionIsSharedUpToADifferentCommand(int count) {
		try (ZooKeeperLockStore store = store()) {
			AttemptId holder = AttemptId.random();
			request(store, holder, 2).join();
			request(store, AttemptId.random(), 2).join();
			int before = this.proxy.roundTrips();
			this.proxy.holdTraffic();
			List<CompletableFuture<AcquireReply>> rush = Stream.generate(() -> request(store, AttemptId.random(), 2))
				.limit(count)
				.toList();
			store.releaseShared(new ReleaseCommand(this.key, holder, Duration.ZERO, LongQueue.LIMIT));
			CompletableFuture<AcquireReply> afterRelease = request(store, AttemptId.random(), 2);
			CompletableFuture<AcquireReply> surplus = request(store, AttemptId.random(), 2);
			CompletableFuture<AcquireReply> morePermits = request(store, AttemptId.random(), 3);
			this.proxy.resume();
			assertThat(rush).allMatch((reply) -> reply.join() instanceof Refused);
			assertThat(afterRelease.join()).isInstanceOf(Granted.class);
			assertThat(surplus.join()).isInstanceOf(Refused.class);
			assertThat(morePermits.join()).isInstanceOf(Granted.class);
			assertThat(this.proxy.roundTrips() - before).isLessThan(40);
		}
	}

	private ZooKeeperLockStore store() {
		return ZooKeeperLockStore.builder(this.proxy.address())
			.ttl(LongQueue.LIMIT)
			.queueEntryTtl(LongQueue.LIMIT)
			.build();
	}

	private CompletableFuture<AcquireReply> request(ZooKeeperLockStore store, AttemptId attempt, int permits) {
		return store
			.acquireShared(new SharedAcquireCommand(this.key, attempt, new Share.Permits(permits), LongQueue.LIMIT,
					false, LongQueue.LIMIT))
			.toCompletableFuture();
	}

}
