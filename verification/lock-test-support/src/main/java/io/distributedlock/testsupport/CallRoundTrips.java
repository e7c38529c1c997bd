package io.distributedlock.testsupport;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.QueueingLockStore;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import org.awaitility.Awaitility;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the round trips on the wire of the calls other than the uncontended cycle.
 *
 * @param <S> the type of the store
 */
public final class CallRoundTrips<S extends QueueingLockStore & SignallingLockStore & SharedLockStore>
		implements AutoCloseable {

	private static final int REPETITIONS = 15;

	private final Map<String, List<Integer>> counts = new HashMap<>();

	private final TcpProxy proxy;

	private final AbstractStoreFixture<S> first;

	private final AbstractStoreFixture<S> second;

	/**
	 * Takes over two stores that have no receiver of signals yet.
	 * @param proxy the proxy between the stores and their server
	 * @param first the store of one instance
	 * @param second the store of another instance
	 */
	public CallRoundTrips(TcpProxy proxy, S first, S second) {
		this.proxy = proxy;
		this.first = new AbstractStoreFixture<>(first) {
		};
		this.second = new AbstractStoreFixture<>(second) {
		};
	}

	/**
	 * Returns a data source on which a database store sends only its commands through the
	 * proxy. Polls and other background work are therefore not counted.
	 * @param proxied a pool that connects to the proxy
	 * @param direct a pool that connects to the server
	 * @return the data source
	 */
	public static DataSource commandsOnly(DataSource proxied, DataSource direct) {
		return (DataSource) Proxy.newProxyInstance(DataSource.class.getClassLoader(),
				new Class<?>[] { DataSource.class }, (proxy, method, arguments) -> {
					boolean command = Thread.currentThread().getName().matches("distributed-lock-\\w+-\\d+");
					try {
						return method.invoke(command ? proxied : direct, arguments);
					}
					catch (InvocationTargetException ex) {
						throw ex.getTargetException();
					}
				});
	}

	/**
	 * Repeats each call with new keys.
	 * @return the median for each call, which excludes the setup of connections
	 */
	public Map<String, Integer> medians() {
		for (int i = 0; i < REPETITIONS; i++) {
			keep();
			share("read lock", Share.READERS);
			share("permit", new Share.Permits(3));
			handOff("handoff", false);
			handOff("handoff with successor", true);
			leave();
		}
		Map<String, Integer> medians = new HashMap<>();
		this.counts.forEach((call, all) -> medians.put(call, all.stream().sorted().toList().get(all.size() / 2)));
		return medians;
	}

	private void keep() {
		LockKey key = newKey();
		AttemptId attempt = AttemptId.random();
		count("keepFor", () -> {
			assertThat(this.first.acquire(key, attempt)).isInstanceOf(Granted.class);
			assertThat(this.first.release(key, attempt, TestTimes.TTL)).isInstanceOf(ReleaseReply.Released.class);
		});
		count("duplicate", () -> assertThat(this.second.acquire(key, AttemptId.random()))
			.matches((reply) -> reply instanceof Refused refused && refused.kept()));
	}

	private void share(String call, Share share) {
		LockKey key = newKey();
		AttemptId attempt = AttemptId.random();
		S store = this.first.store();
		count(call, () -> {
			assertThat(AbstractStoreFixture.get(store
				.acquireShared(new SharedAcquireCommand(key, attempt, share, TestTimes.TTL, true, TestTimes.TIMEOUT))))
				.isInstanceOf(Granted.class);
			assertThat(AbstractStoreFixture.get(store.releaseShared(release(key, attempt))))
				.isInstanceOf(ReleaseReply.Released.class);
		});
	}

	private void handOff(String call, boolean successor) {
		LockKey key = newKey();
		AttemptId holder = AttemptId.random();
		AttemptId waiter = AttemptId.random();
		AttemptId next = AttemptId.random();
		this.first.acquire(key, holder);
		count("rejected", () -> assertThat(this.second.acquire(key, AttemptId.random())).isInstanceOf(Refused.class));
		count("first waiter", () -> assertThat(this.second.enqueue(key, waiter)).isInstanceOf(Refused.class));
		count("re-check", () -> assertThat(this.second.enqueue(key, waiter)).isInstanceOf(Refused.class));
		count("yield", () -> assertThat(this.first.extend(key, holder, 1)).isInstanceOf(ExtendReply.Yield.class));
		count(call, () -> {
			AbstractStoreFixture.get(successor
					? this.first.store().releaseAndEnqueue(release(key, holder), new Successor(next, TestTimes.TTL, 1))
					: this.first.store().release(release(key, holder)));
			Awaitility.await().pollInterval(Duration.ofMillis(1)).until(() -> this.second.reserved().contains(waiter));
			assertThat(this.second.enqueue(key, waiter)).isInstanceOf(Granted.class);
		});
		this.first.abandon(key, next);
	}

	private void leave() {
		LockKey key = newKey();
		AttemptId waiter = AttemptId.random();
		this.first.acquire(key, AttemptId.random());
		this.first.enqueue(key, AttemptId.random());
		this.second.enqueue(key, waiter);
		count("leave", () -> this.second.abandon(key, waiter));
	}

	private void count(String call, Runnable commands) {
		int before = this.proxy.roundTrips();
		commands.run();
		this.counts.computeIfAbsent(call, (name) -> new ArrayList<>()).add(this.proxy.roundTrips() - before);
	}

	private static ReleaseCommand release(LockKey key, AttemptId attempt) {
		return new ReleaseCommand(key, attempt, Duration.ZERO, TestTimes.TIMEOUT);
	}

	private static LockKey newKey() {
		return LockKey.of("call", AttemptId.random().toString());
	}

	@Override
	public void close() {
		this.first.close();
		this.second.close();
	}

}
