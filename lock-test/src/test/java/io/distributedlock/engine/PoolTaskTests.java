package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.hook.Internals;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests the tasks that a {@code ForkJoinPool} runs inside a holder's wait. They fail if a
 * JDK renames the methods by which the engine recognizes such a task.
 */
@Timeout(60)
class PoolTaskTests extends EngineFixture {

	private final ForkJoinPool pool = new ForkJoinPool(1);

	private final Logger logger = (Logger) LoggerFactory.getLogger(LockEngine.class);

	private final ListAppender<ILoggingEvent> log = new ListAppender<>();

	@BeforeEach
	void captureLog() {
		this.log.start();
		this.logger.addAppender(this.log);
		this.logger.setLevel(Level.WARN);
	}

	@AfterEach
	void stopCapturingLog() {
		this.logger.setLevel(null);
		this.logger.detachAppender(this.log);
	}

	@AfterEach
	void stopPool() {
		this.pool.shutdownNow();
	}

	static Stream<Arguments> conflicts() {
		LockRequest read = stock().withMode(LockMode.READ);
		return Stream.of(Arguments.of(stock(), stock()), Arguments.of(stock(), read), Arguments.of(read, stock()),
				Arguments.of(stock().withPermits(2), stock()), Arguments.of(stock(), stock().withPermits(2)));
	}

	@ParameterizedTest
	@MethodSource("conflicts")
	void taskInsideTheWaitIsRejected(LockRequest held, LockRequest wanted) throws Exception {
		holding(held, () -> {
			insideWait(() -> assertRejected(() -> this.engine.acquire(wanted)));
			enter(held);
		});
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void everyFormOfAcquisitionIsRejected() throws Exception {
		List<LockRequest> batch = List.of(LockRequest.of("order"), stock());
		holding(stock(), () -> insideWait(() -> {
			assertRejected(() -> this.engine.acquireAll(batch));
			assertRejected(() -> this.engine.tryAcquireEach(batch));
			assertRejected(() -> this.engine.asLock(stock()).tryLock());
			assertRejected(() -> this.engine
				.acquireAsync(stock().withOwner(Internals.ACCESS.forCall(LockContext.owner(), "method"))));
		}));
		assertWarnedOnce();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void taskInsideAWaitReentersItsOwnLockAndExcludesFurtherTasks() throws Exception {
		holding(LockRequest.of("order"), () -> insideWait(() -> {
			Lease lease = this.engine.acquire(stock());
			enter(stock());
			insideWait(() -> assertRejected(() -> enter(stock())));
			lease.close();
		}));
	}

	@Test
	void lockThatTheGrantingThreadRequestsForTheTaskIsRejected() throws Exception {
		Duration wait = Duration.ofSeconds(30);
		List<LockRequest> batch = List.of(LockRequest.of("order").withWaitTime(wait), stock().withWaitTime(wait));
		Lease first = heldByAnother(this.engine, batch.get(0));
		onThread(() -> {
			awaitCaller(() -> waiters(this.engine) == 1);
			return first.release();
		});
		holding(stock(), () -> insideWait(() -> assertRejected(() -> this.engine.acquireAll(batch))));
	}

	@ParameterizedTest
	@ValueSource(ints = { 3, 30 })
	void eachTaskAcquiresAnotherPermitAndDoesNotWaitIfNoneIsFree(int permits) throws Exception {
		LockRequest permit = stock().withPermits(permits).withWaitTime(Duration.ofMinutes(5));
		Lease other = heldByAnother(this.engine, permit);
		holding(permit, () -> exhaust(permit, permits - 2));
		other.close();
		assertWarnedOnce();
		assertThat(storeIsEmpty()).isTrue();
	}

	private void exhaust(LockRequest permit, int free) {
		insideWait(() -> {
			if (free == 0) {
				assertThat(this.log.list).isEmpty();
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> enter(permit));
				assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.engine
					.acquireAll(List.of(LockRequest.of("order").withWaitTime(Duration.ofMinutes(5)), permit)));
				return;
			}
			Lease lease = this.engine.acquire(permit);
			enter(permit);
			exhaust(permit, free - 1);
			lease.close();
		});
	}

	@Test
	void onlyTasksThatBindOrNameTheHoldersOwnerReenter() throws Exception {
		LockOwner shared = LockOwner.create("shared");
		holding(LockRequest.of("order"), () -> bound(shared, () -> {
			Lease lease = this.engine.acquire(stock());
			insideWait(() -> bound(shared, () -> enter(stock())));
			insideWait(() -> enter(stock().withOwner(shared)));
			insideWait(() -> assertRejected(() -> enter(stock())));
			lease.close();
		}));
		holding(stock(), () -> {
			LockOwner thread = LockContext.owner();
			insideWait(() -> bound(thread, () -> enter(stock())));
		});
	}

	@Test
	void readersShareTheLock() throws Exception {
		LockRequest read = stock().withMode(LockMode.READ);
		holding(read, () -> insideWait(() -> enter(read)));
	}

	@Test
	void taskThatWasGivenAnOwnerReenters() throws Exception {
		LockRequest shared = stock().withOwner(LockOwner.create("shared"));
		holding(shared, () -> insideWait(() -> enter(shared)));
		holding(stock(), () -> {
			LockOwner task = Internals.ACCESS.forTask(LockContext.owner());
			insideWait(() -> {
				LockContext.Scope scope = Internals.ACCESS.resume(task);
				try (scope) {
					enter(stock());
				}
			});
		});
	}

	@Test
	void taskDoesNotInheritTheLocksOfABoundOwner() throws Exception {
		LockOwner call = Internals.ACCESS.forCall(LockContext.owner(), "method");
		Lease lease = this.engine.acquire(stock().withOwner(call));
		for (LockOwner owner : List.of(call, Internals.ACCESS.forTask(call))) {
			holding(LockRequest.of("order"), () -> insideWait(() -> {
				LockContext.Scope scope = LockContext.bind(owner);
				try (scope) {
					enter(stock());
					insideWait(() -> assertRejected(() -> enter(stock())));
				}
			}));
		}
		lease.close();
	}

	@Test
	void subtasksOfTheHolderReenter() throws Exception {
		holding(stock(), () -> {
			ForkJoinTask.adapt(() -> enter(stock())).fork().join();
			IntStream.range(0, 8).parallel().forEach((item) -> enter(stock()));
		});
	}

	@Test
	void taskInsideAWaitForAnIdlePoolIsRejected() throws Exception {
		holding(stock(), () -> {
			ForkJoinTask<?> other = ForkJoinTask.adapt(() -> assertRejected(() -> enter(stock()))).fork();
			ForkJoinTask.helpQuiesce();
			other.join();
		});
	}

	@Test
	void taskInsideTheJoinOfAStolenTaskIsRejected() throws Exception {
		ForkJoinPool two = new ForkJoinPool(2);
		AtomicBoolean stolen = new AtomicBoolean();
		ForkJoinTask<?> other = ForkJoinTask.adapt(() -> assertRejected(() -> enter(stock())));
		ForkJoinTask<?> awaited = ForkJoinTask.adapt(() -> {
			other.fork();
			stolen.set(true);
			eventually().until(other::isDone);
		});
		try {
			CompletableFuture.runAsync(() -> this.engine.execute(stock(), (lease) -> {
				awaited.fork();
				eventually().untilTrue(stolen);
				awaited.join();
				return other.join();
			}), two).get();
		}
		finally {
			two.shutdownNow();
		}
	}

	@Test
	void parallelStreamOfLockedCallsLosesNoUpdate() {
		AtomicInteger counter = new AtomicInteger();
		IntStream.range(0, 50)
			.parallel()
			.forEach((item) -> this.engine.execute(stock().withWaitTime(Duration.ofSeconds(30)), (lease) -> {
				int before = counter.get();
				new CompletableFuture<>().completeOnTimeout(item, 1, TimeUnit.MILLISECONDS).join();
				enter(stock());
				return counter.getAndSet(before + 1);
			}));
		assertThat(counter).hasValue(50);
	}

	private void holding(LockRequest request, Runnable work) throws Exception {
		CompletableFuture.runAsync(() -> this.engine.execute(request, (lease) -> {
			work.run();
			return true;
		}), this.pool).get();
	}

	private void insideWait(Runnable task) {
		Thread waiting = Thread.currentThread();
		new CompletableFuture<Boolean>() {

			@Override
			public ForkJoinPool defaultExecutor() {
				return PoolTaskTests.this.pool;
			}

		}.completeAsync(() -> {
			assertThat(Thread.currentThread()).isSameAs(waiting);
			task.run();
			return true;
		}).join();
	}

	private static void bound(LockOwner owner, Runnable work) {
		LockContext.Scope scope = LockContext.bind(owner);
		try (scope) {
			work.run();
		}
	}

	private void assertWarnedOnce() {
		assertThat(this.log.list).singleElement().asString().contains("A task was rejected", "'stock:42'");
	}

	private void enter(LockRequest request) {
		this.engine.acquire(request).close();
	}

	private static void assertRejected(ThrowingCallable call) {
		assertThatIllegalStateException().isThrownBy(call).withMessageContainingAll("'stock:42'", "Pass an executor");
	}

}
