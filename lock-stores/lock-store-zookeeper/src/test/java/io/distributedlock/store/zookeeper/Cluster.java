package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;

import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.test.contract.Commands;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Several JVMs, as far as ZooKeeper can tell, that are closed together.
 */
final class Cluster {

	static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final String connectString;

	private final List<AutoCloseable> resources = new ArrayList<>();

	Cluster(String connectString) {
		this.connectString = connectString;
	}

	ZooKeeperLockStore store(String instance) {
		return store(instance, (builder) -> {
		});
	}

	ZooKeeperLockStore store(String instance, Consumer<ZooKeeperLockStore.Builder> settings) {
		ZooKeeperLockStore store = unmanaged(instance, settings);
		this.resources.add(store);
		return store;
	}

	private ZooKeeperLockStore unmanaged(String instance, Consumer<ZooKeeperLockStore.Builder> settings) {
		ZooKeeperLockStore.Builder builder = ZooKeeperLockStore.builder(this.connectString)
			.instanceId(instance)
			.tickTime(Duration.ofSeconds(1))
			.ttl(Duration.ofSeconds(10));
		settings.accept(builder);
		return builder.build();
	}

	LockEngine engine(ZooKeeperLockStore store, LockListener... listeners) {
		LockEngine.Builder builder = LockEngine.builder().store(store);
		for (LockListener listener : listeners) {
			builder.listener(listener);
		}
		LockEngine engine = builder.build();
		this.resources.add(0, engine);
		return engine;
	}

	LockEngine engine(String instance) {
		return engine(unmanaged(instance, (builder) -> {
		}));
	}

	static AcquireReply acquire(ZooKeeperLockStore store, LockKey key, AttemptId attempt, Duration ttl) {
		return retryWhileStalled(
				(repeated) -> store.acquire(new AcquireCommand(key, attempt, ttl, 1, repeated, TIMEOUT)));
	}

	static AcquireReply acquireShared(ZooKeeperLockStore store, SharedAcquireCommand command) {
		return retryWhileStalled((repeated) -> store.acquireShared(command));
	}

	static RenewReply renew(ZooKeeperLockStore store, LockKey key, AttemptId attempt, Duration ttl) {
		return renewAll(() -> store.renew(List.of(new RenewCommand(key, attempt, ttl, TIMEOUT)))).get(0);
	}

	static List<RenewReply> renewAll(Supplier<CompletionStage<List<RenewReply>>> renewals) {
		return retryWhileStalled((repeated) -> renewals.get().thenApply((replies) -> {
			for (RenewReply reply : replies) {
				if (reply instanceof RenewReply.Failed failed && isStalled(failed.cause())) {
					throw new CompletionException(failed.cause());
				}
			}
			return replies;
		}));
	}

	/**
	 * After a pause of the machine, the store cannot tell how long its session lives
	 * until the next heartbeat. This sends the command again, as the engine does.
	 */
	private static <T> T retryWhileStalled(Function<Boolean, CompletionStage<T>> command) {
		for (int tries = 1;; tries++) {
			try {
				return answer(command.apply(tries > 1));
			}
			catch (CompletionException ex) {
				if (tries == 10 || !isStalled(ex.getCause())) {
					throw ex;
				}
				// Gives the stalled server time to recover.
				Commands.sleep(Duration.ofMillis(500));
			}
		}
	}

	private static boolean isStalled(Throwable failure) {
		return failure instanceof StoreException && failure.getMessage().contains("has stalled");
	}

	static <T> T answer(CompletionStage<T> stage) {
		return stage.toCompletableFuture().orTimeout(TIMEOUT.toMillis() + 5000, TimeUnit.MILLISECONDS).join();
	}

	/** Ends a session behind the back of its client. */
	void expire(Session session) throws Exception {
		CountDownLatch connected = new CountDownLatch(1);
		ZooKeeper thief = new ZooKeeper(this.connectString, 5000, (event) -> {
			if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
				connected.countDown();
			}
		}, session.zk().getSessionId(), session.zk().getSessionPasswd());
		assertThat(connected.await(10, TimeUnit.SECONDS)).isTrue();
		thief.close();
	}

	void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
	}

}
