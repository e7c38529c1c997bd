package io.distributedlock.store.etcd;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.store.etcd.server.EtcdServer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Measures the heap that a kept key retains, in the instance that keeps it and in one that is rejected.
 * {@code -Dlock.test.keys} sets the number of measured keys.
 */
@Tag("all")
class KeptKeysHeapTests {

private static final Logger logger = LoggerFactory.getLogger(KeptKeysHeapTests.class);

private static final int KEYS = Integer.getInteger("lock.test.keys", 6000);

/** Fills the bounded caches before the measurement. */
private static final int WARM_UP = 4200;

@ParameterizedTest
@EnumSource(KeptKind.class)
void heapDoesNotGrowWithTheNumberOfKeptKeys(KeptKind kind) {
Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
try (EtcdServer etcd = EtcdServer.start(); StoreFixture keeper = StoreFixture.of(etcd); StoreFixture other = StoreFixture.of(etcd)) {
measure(kind, keeper.store, other.store);
}
}

private static void measure(KeptKind kind, SharedLockStore keeper, SharedLockStore other) {
IntFunction<CompletableFuture<?>> keep = (number) -> kind.keep(keeper, key(number), Duration.ofHours(24));
IntFunction<CompletableFuture<?>> duplicate = (number) -> kind.acquire(other, key(number), AttemptId.random())
.thenAccept((reply) -> assertThat(reply).isInstanceOf(AcquireReply.Refused.class));
KeptKind.forEach(0, WARM_UP, keep);
KeptKind.forEach(0, WARM_UP, duplicate);
long before = usedHeap();
KeptKind.forEach(WARM_UP, WARM_UP + KEYS, keep);
long kept = usedHeap();
KeptKind.forEach(WARM_UP, WARM_UP + KEYS, duplicate);
long rejected = usedHeap();
logger.info("{}, {} keys: {} bytes per kept key, {} bytes per rejected key", kind, KEYS, (kept - before) / KEYS, (rejected - kept) / KEYS);
assertThat((kept - before) / KEYS).as("bytes per kept key").isLessThan(80);
assertThat((rejected - kept) / KEYS).as("bytes per rejected key").isLessThan(80);
}

private static LockKey key(int number) {
return LockKey.of("payment", number);
}

private static long usedHeap() {
long least = Long.MAX_VALUE;
// A serial collector compacts the heap completely only in every fourth collection.
for (int i = 0; i < 4; i++) {
System.gc();
least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
}
return least;
}

}
