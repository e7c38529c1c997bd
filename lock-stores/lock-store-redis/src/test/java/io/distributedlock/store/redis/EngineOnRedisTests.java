package io.distributedlock.store.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockException;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The engine over a real Redis: what it costs, what it leaves behind, and what it does
 * when Redis goes away. The sizes are small enough for every build;
 * {@code -Dlock.test.seconds} and {@code -Dlock.test.keys} make them as large as one
 * likes. The figures go to the log.
 */
class EngineOnRedisTests {

	private static final Logger logger = LoggerFactory.getLogger(EngineOnRedisTests.class);

	private static final int KEYS = Integer.getInteger("lock.test.keys", 20_000);

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final List<AutoCloseable> resources = new ArrayList<>();

	private LockEngine engine(LockListener... listeners) {
		LettuceConnectionFactory application = new LettuceConnectionFactory(
				new RedisStandaloneConfiguration("127.0.0.1", this.redis.port()));
		application.afterPropertiesSet();
		application.start();
		LockEngine.Builder builder = LockEngine.builder()
			.store(StoreFixture.builder(application).build())
			.commandTimeout(TestTimes.TIMEOUT);
		for (LockListener listener : listeners) {
			builder.listener(listener);
		}
		LockEngine engine = builder.build();
		this.resources.add(engine);
		this.resources.add(application::destroy);
		return engine;
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
		this.redis.close();
	}

	@Test
	@Tag("all")
	void keysThatWereUsedOnceLeaveNothingBehind() {
		LockEngine engine = engine();
		for (int i = 0; i < 1000; i++) {
			engine.acquire(LockRequest.of("warm", i)).close();
		}
		long heapBefore = usedHeap();
		long start = System.nanoTime();
		for (int i = 0; i < KEYS; i++) {
			engine.acquire(LockRequest.of("once", i)).close();
		}
		long seconds = Math.max(1, Duration.ofNanos(System.nanoTime() - start).toSeconds());
		long grown = usedHeap() - heapBefore;
		String channels = this.redis.command("PUBSUB", "CHANNELS", "*");
		logger.info("{} keys one after the other: {} cycles/s, heap grown by {} KiB, Redis keys: {}, channels: {}",
				KEYS, KEYS / seconds, grown / 1024, this.redis.command("DBSIZE"), channels);
		assertThat(engine.held()).isEmpty();
		assertThat(engine.waiting()).isEmpty();
		assertThat(this.redis.command("KEYS", "*").lines()).containsExactlyInAnyOrder("lock:mark", "lock:server");
		assertThat(grown).isLessThan(8 * 1024 * 1024);
	}

	@Test
	@Tag("all")
	void whileRedisIsAwayEveryCallEndsInTimeAndAfterwardsAllWorksAgain() throws Exception {
		LockEngine engine = engine();
		Duration wait = Duration.ofMillis(800);
		Map<String, LongAdder> outcomes = new TreeMap<>();
		for (String outcome : List.of("success", "outage", "contention", "lost")) {
			outcomes.put(outcome, new LongAdder());
		}
		Queue<Throwable> unexpected = new ConcurrentLinkedQueue<>();
		AtomicLong longest = new AtomicLong();
		CountDownLatch stop = new CountDownLatch(1);
		List<Thread> threads = new ArrayList<>();
		for (int i = 0; i < 32; i++) {
			Thread thread = new Thread(() -> {
				while (stop.getCount() > 0 && engine.isRunning()) {
					int key = ThreadLocalRandom.current().nextInt(8);
					LockRequest request = LockRequest.of("outage", key)
						.withTtl(Duration.ofSeconds(3))
						.withWaitTime(wait);
					long start = System.nanoTime();
					try {
						Lease lease = engine.acquire(request);
						longest.accumulateAndGet(System.nanoTime() - start, Math::max);
						outcomes.get(lease.release() ? "success" : "lost").increment();
					}
					catch (LockStoreException ex) {
						longest.accumulateAndGet(System.nanoTime() - start, Math::max);
						outcomes.get("outage").increment();
						// Callers that spin leave the server no time to come back.
						LockSupport.parkNanos(10_000_000);
					}
					catch (LockNotAcquiredException ex) {
						longest.accumulateAndGet(System.nanoTime() - start, Math::max);
						outcomes.get("contention").increment();
					}
					catch (LockException | IllegalStateException ex) {
						unexpected.add(ex);
					}
				}
			});
			threads.add(thread);
			thread.start();
		}
		long successes = outcomes.get("success").sum();
		await().atMost(Duration.ofMinutes(2)).until(() -> outcomes.get("success").sum() > successes + 100);
		this.redis.kill();
		long outages = outcomes.get("outage").sum();
		await().atMost(Duration.ofSeconds(20)).until(() -> outcomes.get("outage").sum() > outages + 64);
		this.redis.restart();
		long after = outcomes.get("success").sum();
		await().atMost(Duration.ofSeconds(20)).until(() -> outcomes.get("success").sum() > after + 200);
		stop.countDown();
		for (Thread thread : threads) {
			thread.join();
		}
		logger.info("Redis killed and restarted under 32 threads: {}, longest call {} ms", outcomes,
				longest.get() / 1_000_000);
		assertThat(unexpected).isEmpty();
		// A call can wait for the pause of five seconds, but not for the command timeout.
		assertThat(Duration.ofNanos(longest.get())).isLessThan(TestTimes.TIMEOUT.minusSeconds(1));
		await().atMost(Duration.ofSeconds(10)).until(() -> this.redis.command("KEYS", "lock:[^ms]*").isBlank());
	}

	@Test
	@Tag("all")
	void aMethodThatRunsThreeTimesItsTtlIsNeverOverlapped() throws Exception {
		LockEngine engine = engine();
		LockEngine other = engine();
		Duration ttl = Duration.ofSeconds(3);
		Lease lease = engine.acquire(LockRequest.of("long").withTtl(ttl));
		long start = System.nanoTime();
		int tries = 0;
		while (System.nanoTime() - start < 3 * ttl.toNanos()) {
			assertThat(other.tryAcquire(LockRequest.of("long").withWaitTime(Duration.ZERO))).isEmpty();
			tries++;
			LockSupport.parkNanos(1_000_000);
		}
		assertThat(tries).isPositive();
		assertThat(lease.isHeld()).isTrue();
		lease.close();
		other.acquire(LockRequest.of("long")).close();
	}

	@Test
	@Tag("all")
	void aHolderWhoseRecordIsDeletedBehindItsBackIsToldWithinOneRenewalInterval() {
		Queue<LockLostException> heard = new ConcurrentLinkedQueue<>();
		LockEngine engine = engine(new LockListener() {
			@Override
			public void onLost(Lease lease, LockLostException exception, Duration held) {
				heard.add(exception);
			}
		});
		Duration ttl = Duration.ofSeconds(6);
		Lease lease = engine.acquire(LockRequest.of("deleted").withTtl(ttl));
		AtomicLong told = new AtomicLong();
		lease.onLost((exception) -> told.set(System.nanoTime()));
		String record = this.redis.command("KEYS", "lock:*deleted*").trim();
		long deleted = System.nanoTime();
		this.redis.command("DEL", record);
		await().until(() -> told.get() != 0 && heard.size() == 1);
		Duration notice = Duration.ofNanos(told.get() - deleted);
		logger.info("Record deleted in Redis: the holder was told after {} ms (ttl {} ms)", notice.toMillis(),
				ttl.toMillis());
		// The second interval would end after another two seconds.
		assertThat(notice).isLessThan(ttl.dividedBy(3).plusMillis(1500));
		assertThat(lease.state()).isEqualTo(LeaseState.LOST);
		assertThat(lease.release()).isFalse();
		assertThat(heard).hasSize(1);
	}

	private static long usedHeap() {
		Runtime runtime = Runtime.getRuntime();
		for (int i = 0; i < 3; i++) {
			System.gc();
		}
		return runtime.totalMemory() - runtime.freeMemory();
	}

}
