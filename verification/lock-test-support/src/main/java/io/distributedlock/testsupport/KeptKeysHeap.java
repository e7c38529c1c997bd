package io.distributedlock.testsupport;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

import javax.management.JMException;
import javax.management.ObjectName;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SharedLockStore;
import org.slf4j.Logger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Measures the heap that a kept key retains, in the instance that keeps it and in one
 * that is rejected. Every second key is a permit. {@code -Dlock.test.keys} sets the
 * number of measured keys.
 */
public final class KeptKeysHeap {

	private static final int KEYS = Integer.getInteger("lock.test.keys", 6000);

	private KeptKeysHeap() {
	}

	/**
	 * Asserts that the heap does not grow with the number of kept keys.
	 * @param keeper the store that keeps the keys
	 * @param other the store that is rejected
	 * @param warmUp the number of keys that fills the bounded caches of the stores
	 * @param logger the logger for the figures
	 * @throws JMException if the JVM does not provide a class histogram
	 */
	public static void measure(SharedLockStore keeper, SharedLockStore other, int warmUp, Logger logger)
			throws JMException {
		IntFunction<CompletableFuture<?>> keep = (number) -> kind(number).keep(keeper, key(number),
				Duration.ofHours(24));
		IntFunction<CompletableFuture<?>> duplicate = (number) -> kind(number)
			.acquire(other, key(number), AttemptId.random())
			.thenAccept((reply) -> assertThat(reply).isInstanceOf(AcquireReply.Refused.class));
		KeptKind.forEach(0, warmUp, keep);
		KeptKind.forEach(0, warmUp, duplicate);
		long before = retainedHeap();
		KeptKind.forEach(warmUp, warmUp + KEYS, keep);
		long kept = retainedHeap();
		KeptKind.forEach(warmUp, warmUp + KEYS, duplicate);
		long rejected = retainedHeap();
		logger.info("{} keys: {} bytes per kept key, {} bytes per rejected key", KEYS, (kept - before) / KEYS,
				(rejected - kept) / KEYS);
		assertThat((kept - before) / KEYS).as("bytes per kept key").isLessThan(80);
		assertThat((rejected - kept) / KEYS).as("bytes per rejected key").isLessThan(80);
	}

	private static KeptKind kind(int number) {
		return KeptKind.values()[number % 2];
	}

	private static LockKey key(int number) {
		return LockKey.of("payment", number);
	}

	/**
	 * Waits until the heap shrinks by less than one byte per key between two readings.
	 * The client's threads briefly reference the last commands after completing them.
	 * @return the size in bytes
	 * @throws JMException if the JVM does not provide a class histogram
	 */
	private static long retainedHeap() throws JMException {
		AtomicLong previous = new AtomicLong(usedHeap());
		return await().pollInterval(Duration.ofMillis(200))
			.atMost(Duration.ofSeconds(30))
			.until(KeptKeysHeap::usedHeap, (used) -> previous.getAndSet(used) - used < KEYS);
	}

	/**
	 * Returns the size of the live objects, without the int arrays with which a collector
	 * fills gaps.
	 * @return the size in bytes
	 * @throws JMException if the JVM does not provide a class histogram
	 */
	private static long usedHeap() throws JMException {
		String histogram = (String) ManagementFactory.getPlatformMBeanServer()
			.invoke(new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcClassHistogram",
					new Object[] { null }, new String[] { String[].class.getName() });
		return histogram.lines()
			.map((line) -> line.trim().split(" +"))
			.filter((columns) -> columns[0].endsWith(":") && !columns[3].equals("[I") && !columns[3].contains("Filler"))
			.mapToLong((columns) -> Long.parseLong(columns[2]))
			.sum();
	}

}
