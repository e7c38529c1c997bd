package io.distributedlock.application.examples;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLease;
import io.distributedlock.spring.ReactiveLockTemplate;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.boot.WebApplicationType;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.function.ThrowingFunction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the replacements of the migration guide after a timeout and after a lost lock. The
 * same thread must then be able to acquire the lock again, as a scheduler's thread does.
 */
@NullMarked
@Tag("all")
class MigrationFailureTests {

	private static final LockRequest REQUEST = LockRequest.of("stock", "42");

	private static final String TIMEOUT = "--distributed-lock.command-timeout=10s";

	private static final Class<?> LOST = LockLostException.class;

	private static final Class<?> NOT_ACQUIRED = LockNotAcquiredException.class;

	private static final Runnable NOTHING = () -> {
	};

	private static final String MIGRATED = """
			import io.distributedlock.*;
			import io.distributedlock.spring.*;
			import org.springframework.integration.support.locks.LockRegistry;

			@org.springframework.stereotype.Service
			public class Migrated {
				@org.springframework.beans.factory.annotation.Autowired LockRegistry<?> registry;
				public Object registryLock() { return registry.obtain("42"); }
				@DistributedLock(name = "stock", key = "'42'")
				public boolean plain(Runnable work) { work.run(); return true; }
				@DistributedLock(name = "stock", lockAll = { "'41'", "'42'" })
				public boolean lockAll(Runnable work) { work.run(); return true; }
				@DistributedLock(name = "stock", key = "'42'", fallback = "busy")
				public boolean fallback(Runnable work) { work.run(); return true; }
				public boolean busy() { return false; }
				@DistributedLock(name = "stock", key = "'42'", minHold = "1ms", onFailure = OnFailure.SKIP)
				public Boolean minHold(Runnable work) { work.run(); LockContext.assertHeld("stock"); return true; }
				@DistributedLock(name = "stock", key = "'42'", keepFor = "1ms")
				public boolean keepFor(Runnable work) { work.run(); return true; }
			}
			""";

	private static final String COOLDOWNS = """
			import io.distributedlock.spring.DistributedLock;

			@org.springframework.stereotype.Service
			public class Cooldowns {
				@DistributedLock(name = "kept", waitTime = "0s", keepFor = "10m")
				public void keepFor(Runnable work) { work.run(); }
				@DistributedLock(name = "held", waitTime = "0s", minHold = "10m")
				public void minHold(Runnable work) { work.run(); }
			}
			""";

	@Test
	@Example(page = Page.MIGRATION, classes = "KeyLocks")
	void handWrittenLockIsReleasedOnlyByItsTokenOrItsTtl(ExampleProject project) {
		ExampleInstance first = project.start(WebApplicationType.NONE, TIMEOUT);
		ExampleInstance second = project.start(WebApplicationType.NONE, TIMEOUT);
		Duration ttl = Duration.ofMinutes(10);
		Object token = first.call("KeyLocks", "tryLock", "order:42", ttl);
		assertThat(first.call("KeyLocks", "tryLock", "order:42", ttl)).as("Not reentrant").isNull();
		assertThat(second.call("KeyLocks", "unlock", "order:42", "another value")).isEqualTo(false);
		assertThat(second.call("KeyLocks", "unlock", "order:42", token)).isEqualTo(true);
		assertThat(second.call("KeyLocks", "tryLock", "order:42", Duration.ofSeconds(9))).isNotNull();
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.pollInSameThread()
			.until(() -> first.call("KeyLocks", "tryLock", "order:42", ttl) != null);
	}

	@Test
	@Example(page = Page.MIGRATION, classes = {})
	void keepForAdmitsRetryAfterFailureButMinHoldDoesNot(ExampleProject project) throws IOException {
		project.add("Cooldowns", COOLDOWNS);
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT);
		Runnable failure = () -> {
			throw new UnsupportedOperationException();
		};
		for (String method : List.of("keepFor", "minHold")) {
			assertThatExceptionOfType(UnsupportedOperationException.class)
				.isThrownBy(() -> instance.call("Cooldowns", method, failure));
		}
		instance.call("Cooldowns", "keepFor", NOTHING);
		for (String method : List.of("keepFor", "minHold")) {
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> instance.call("Cooldowns", method, NOTHING));
		}
	}

	@Test
	@Example(page = Page.MIGRATION, classes = "StockJob")
	void unlockIdiomRunsAgainAfterTimeoutLossAndExpiry(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT,
				"--distributed-lock.locks.stock.ttl=6s", "--distributed-lock.locks.stock.renew=false");
		Row idiom = new Row("StockJob", false, LOST, (work) -> instance.call("StockJob", "run", "42", work));
		assertRecovers(instance, idiom);
		assertThat(idiom.run(() -> awaitFree(instance))).isEqualTo(LOST);
		assertThat(idiom.run(NOTHING)).isEqualTo(true);
	}

	@TestFactory
	@Example(page = Page.MIGRATION, classes = {})
	Stream<DynamicTest> replacementRunsAgainAfterTimeoutAndLoss(ExampleProject project) throws IOException {
		project.add("Migrated", MIGRATED);
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT, "--distributed-lock.wait-time=100ms",
				"--distributed-lock.integration.name=stock");
		Stream<DynamicTest> rows = Stream.of(lockViews(instance), leases(instance), annotations(instance))
			.flatMap(List::stream)
			.map((row) -> DynamicTest.dynamicTest(row.name(), () -> assertRecovers(instance, row)));
		return Stream.concat(rows, Stream.of(DynamicTest.dynamicTest("queries", () -> assertQueries(instance))));
	}

	private static List<Row> lockViews(ExampleInstance instance) {
		LockTemplate locks = instance.bean(LockTemplate.class);
		return List.of(view("getLock", locks.asLock(REQUEST)),
				view("lease time", locks.asLock(REQUEST.withTtl(Duration.ofMinutes(1)).withRenew(false))),
				view("getFairLock", locks.asLock(REQUEST.withFair(true))),
				view("readLock", locks.asReadWriteLock(REQUEST).readLock()),
				view("writeLock", locks.asReadWriteLock(REQUEST).writeLock()),
				view("getSemaphore", locks.asLock(REQUEST.withPermits(2).withOwner(LockOwner.create("permit")))),
				view("LockRegistry", (Lock) instance.call("Migrated", "registryLock")));
	}

	private static Row view(String name, Lock lock) {
		return new Row(name, false, LOST, (work) -> {
			if (!lock.tryLock(100, TimeUnit.MILLISECONDS)) {
				return false;
			}
			work.run();
			lock.unlock();
			return true;
		});
	}

	private static List<Row> leases(ExampleInstance instance) {
		LockTemplate locks = instance.bean(LockTemplate.class);
		Row multiLock = new Row("getMultiLock", NOT_ACQUIRED, LOST, (work) -> {
			MultiLease leases = locks.acquireAll(List.of(LockRequest.of("stock", "41"), REQUEST));
			work.run();
			leases.close();
			return true;
		});
		Row async = new Row("lockAsync", NOT_ACQUIRED, false, (work) -> {
			Lease lease = locks.acquireAsync(REQUEST).join();
			work.run();
			return lease.releaseAsync().toCompletableFuture().join();
		});
		Row lock4j = new Row("releaseLock", false, false, (work) -> locks.tryAcquire(REQUEST).map((lease) -> {
			work.run();
			return lease.release();
		}).orElse(false));
		Row reactive = new Row("RLockReactive", NOT_ACQUIRED, LOST, (work) -> instance.bean(ReactiveLockTemplate.class)
			.execute(REQUEST,
					(lease) -> Mono.fromRunnable(work).subscribeOn(Schedulers.boundedElastic()).thenReturn(true))
			.blockOptional()
			.orElseThrow());
		return List.of(multiLock, async, lock4j, reactive);
	}

	private static List<Row> annotations(ExampleInstance instance) {
		return List.of(method(instance, "plain", NOT_ACQUIRED), method(instance, "lockAll", NOT_ACQUIRED),
				method(instance, "fallback", false), method(instance, "minHold", false),
				method(instance, "keepFor", NOT_ACQUIRED));
	}

	private static Row method(ExampleInstance instance, String name, Object afterTimeout) {
		return new Row(name, afterTimeout, LOST, (work) -> Boolean.TRUE.equals(instance.call("Migrated", name, work)));
	}

	private static void assertRecovers(ExampleInstance instance, Row row) {
		instance.whileHeld(REQUEST, () -> assertThat(row.run(NOTHING)).as(row.name()).isEqualTo(row.afterTimeout()));
		awaitFree(instance);
		assertThat(row.run(() -> forceRelease(instance))).as(row.name()).isEqualTo(row.afterLoss());
		awaitFree(instance);
		assertThat(row.run(NOTHING)).as(row.name()).isEqualTo(true);
		assertThat(LockContext.leases()).isEmpty();
		awaitFree(instance);
	}

	private static void assertQueries(ExampleInstance instance) {
		Lock lock = instance.bean(LockTemplate.class).asLock(REQUEST);
		instance.whileHeld(REQUEST, () -> {
			assertThat(lock.tryLock()).isFalse();
			assertThat(LockContext.current(REQUEST.key())).isEmpty();
			assertThat(find(instance).map(StoredLock::state)).contains(StoredLock.State.HELD);
			assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
		});
		lock.lock();
		Lease lease = LockContext.current(REQUEST.key()).filter(Lease::isHeld).orElseThrow();
		long token = lease.fencingToken();
		forceRelease(instance);
		Awaitility.await().until(() -> !lease.isHeld());
		assertThat(lease.remaining()).isZero();
		assertThat(find(instance)).isEmpty();
		assertThat(LockContext.leases()).containsExactly(lease);
		assertThatExceptionOfType(LockLostException.class).as("A skipped unlock").isThrownBy(lock::tryLock);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::unlock);
		assertThat(instance.bean(LockTemplate.class).execute(REQUEST, Lease::fencingToken)).isGreaterThan(token);
	}

	private static void forceRelease(ExampleInstance instance) {
		LockInspector inspector = instance.bean(LockInspector.class);
		inspector.held().forEach((lock) -> inspector.forceRelease(lock.key(), null, lock.fencingToken()));
	}

	private static void awaitFree(ExampleInstance instance) {
		Awaitility.await()
			.pollDelay(Duration.ZERO)
			.atMost(Duration.ofSeconds(30))
			.until(() -> find(instance).isEmpty());
	}

	private static Optional<StoredLock> find(ExampleInstance instance) {
		return instance.bean(LockInspector.class).find(REQUEST.key(), null);
	}

	/**
	 * A replacement, with the result or the exception class that each failure causes.
	 */
	private record Row(String name, Object afterTimeout, Object afterLoss, ThrowingFunction<Runnable, Object> call) {

		Object run(Runnable work) {
			try {
				return this.call.applyWithException(work);
			}
			catch (Exception ex) {
				return NestedExceptionUtils.getMostSpecificCause(ex).getClass();
			}
			finally {
				// The LockRegistry interrupts a thread that loses its lock.
				Thread.interrupted();
			}
		}

	}

}
