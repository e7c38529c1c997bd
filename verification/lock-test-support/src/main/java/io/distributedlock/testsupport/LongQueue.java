package io.distributedlock.testsupport;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.QueueingLockStore;
import io.distributedlock.spi.SignallingLockStore;
import org.awaitility.Awaitility;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A held lock with many fair callers, for tests that count the cost of their entries.
 *
 * @param <S> the type of the store
 */
public final class LongQueue<S extends QueueingLockStore & SignallingLockStore & FairLockStore>
		extends AbstractStoreFixture<S> {

	/** The timeout of each command, and a suitable ttl for the queue entries. */
	public static final Duration LIMIT = Duration.ofSeconds(30);

	private final AttemptId holder = AttemptId.random();

	private final LockKey key = LockKey.of("queue", this.holder.toString());

	private final List<AcquireCommand> callers;

	public LongQueue(S store, int length) {
		super(store);
		this.callers = Stream.generate(() -> new AcquireCommand(this.key, AttemptId.random(), LIMIT, 1, false, LIMIT))
			.limit(length)
			.toList();
	}

	/** Acquires the lock, and adds or refreshes the entries of all callers. */
	public void refresh() {
		assertThat(acquire(this.key, this.holder, LIMIT, LIMIT, true)).isInstanceOf(Granted.class);
		Awaitility.await()
			.atMost(LIMIT)
			.untilAsserted(() -> assertThat(get(store().acquireInOrder(this.callers)))
				.allMatch((reply) -> reply instanceof Refused refused && refused.queued()));
	}

	/**
	 * Sends the request of all callers.
	 * @param timeout the timeout of the command
	 * @return its outcome
	 */
	public CompletableFuture<?> request(Duration timeout) {
		return store()
			.acquireInOrder(this.callers.stream()
				.map((caller) -> new AcquireCommand(this.key, caller.attempt(), LIMIT, 1, true, timeout))
				.toList())
			.toCompletableFuture();
	}

	/** Releases the lock, which must then be free. */
	public void assertNoCallerIsQueued() {
		release(this.key, this.holder);
		assertThat(acquire(this.key, AttemptId.random())).isInstanceOf(Granted.class);
	}

	/** Abandons all callers except the last one, which must then be served. */
	public void abandonAllButLast() {
		int last = this.callers.size() - 1;
		this.callers.subList(0, last)
			.stream()
			.map((caller) -> store().abandon(new AbandonCommand(this.key, caller.attempt(), LIMIT)))
			.toList()
			.forEach((reply) -> reply.toCompletableFuture().join());
		release(this.key, this.holder);
		Awaitility.await().untilAsserted(() -> assertThat(reserved()).containsOnly(this.callers.get(last).attempt()));
	}

}
