package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import org.apache.zookeeper.KeeperException.Code;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("gate")
class PartialFailureTests {

	private static final Duration TIME = Duration.ofSeconds(10);

	private static final LockKey KEY = LockKey.of("stock", 42);

	@Test
	void rejectedStepAfterAWriteHasAnUnknownOutcome() {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.start();
				ZooKeeperLockStore store = ZooKeeperLockStore.builder(server.connectString()).ttl(TIME).build()) {
			AttemptId attempt = AttemptId.random();
			assertThat(Cluster.answer(store.acquire(new AcquireCommand(KEY, attempt, TIME, 1, false, TIME))))
				.isInstanceOf(AcquireReply.Granted.class);
			Throwable failure = store.context()
				.submit(new RejectedStep(store.context(), attempt))
				.handle((reply, thrown) -> thrown)
				.join();
			assertThat(failure).hasMessageContaining("overloaded")
				.isInstanceOfSatisfying(StoreException.class, (ex) -> assertThat(ex.mayHaveExecuted()).isTrue());
		}
	}

	/** A later step of an attempt, which ZooKeeper rejects without executing it. */
	private static final class RejectedStep extends KeyTask<Boolean> {

		private final AttemptId attempt;

		RejectedStep(StoreContext context, AttemptId attempt) {
			super(context, KEY, TIME);
			this.attempt = attempt;
		}

		@Override
		protected CompletableFuture<Boolean> work() {
			return withGrant(this.attempt, false,
					(grant) -> CompletableFuture.failedFuture(this.context.failures().of(Code.THROTTLEDOP)));
		}

		@Override
		protected TakeBack takeBack() {
			return removal(this.attempt, local().grant(this.attempt).keeper());
		}

	}

}
