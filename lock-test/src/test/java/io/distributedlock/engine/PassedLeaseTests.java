package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.hook.Internals;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for leases that outlast the request or task in which a thread acquired them.
 */
class PassedLeaseTests extends VirtualTimeFixture {

	private static final LockRequest EXPORT = LockRequest.of("export", 7).withWaitTime(Duration.ZERO);

	private final Logger logger = (Logger) LoggerFactory.getLogger("io.distributedlock");

	private final Logger engineLogger = (Logger) LoggerFactory.getLogger(LockEngine.class);

	private final ListAppender<ILoggingEvent> log = new ListAppender<>();

	@BeforeEach
	void captureLog() {
		this.log.start();
		this.logger.addAppender(this.log);
		this.engineLogger.setLevel(Level.WARN);
	}

	@AfterEach
	void stopCapturingLog() {
		this.engineLogger.setLevel(null);
		this.logger.detachAppender(this.log);
	}

	static Stream<LockRequest> kinds() {
		return Stream.of(EXPORT, EXPORT.asWork(), EXPORT.withFair(true), EXPORT.withMode(LockMode.READ));
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void nextRequestDoesNotReenterLeaseThatWasLeftOpen(LockRequest kind) throws Exception {
		Lease lease = inRequest(() -> this.engine.acquire(kind));
		LockRequest writing = kind.withMode(LockMode.WRITE);
		assertThat(LockContext.leases()).isEmpty();
		assertThat(inRequest(() -> this.engine.tryAcquire(writing))).isEmpty();
		assertThat(onThread(lease::release).get()).isTrue();
		assertThat(inRequest(() -> this.engine.execute(writing, Lease::isHeld))).isTrue();
		assertThat(warnings()).isEmpty();
	}

	@Test
	void warningsOfMissingUnlocksAreRateLimited() throws Exception {
		for (int id = 0; id < 100; id++) {
			Lock view = this.engine.asLock(LockRequest.of("export", id));
			inRequest(view::tryLock);
		}
		assertThat(warnings()).hasSize(1);
	}

	@Test
	void eachRequestOnOneThreadNeedsItsOwnPermit() throws Exception {
		LockRequest permit = EXPORT.withPermits(2);
		Lease first = inRequest(() -> this.engine.acquire(permit));
		Lease second = inRequest(() -> this.engine.acquire(permit));
		assertThat(inRequest(() -> this.engine.tryAcquire(permit))).isEmpty();
		assertThat(this.engine.releaseAll(List.of(first, second))).isTrue();
	}

	@Test
	void leaseIsRenewedAfterTheThreadOfItsRequestHasEnded() throws Exception {
		Lease lease = onThread(() -> inRequest(() -> this.engine.acquire(EXPORT.withTtl(SHORT_TTL)))).get();
		this.clock.sleep(SHORT_TTL.multipliedBy(20));
		assertThat(lease.release()).isTrue();
	}

	@Test
	void shutdownWaitsForLeaseThatWasLeftOpen() throws Exception {
		Lease lease = inRequest(() -> this.engine.acquire(EXPORT));
		Future<Boolean> drained = onThread(() -> {
			this.engine.drain(Duration.ofSeconds(30), LockContext.owner());
			return this.engine.held().isEmpty();
		});
		this.clock.sleep(Duration.ofSeconds(10));
		assertThat(drained).isNotDone();
		lease.close();
		assertThat(drained.get(1, TimeUnit.SECONDS)).isTrue();
	}

	@Test
	void lostLeaseDoesNotAffectTheNextRequest() throws Exception {
		Lease lease = inRequest(() -> this.engine.acquire(EXPORT));
		this.engine.forceRelease(EXPORT.key(), null, lease.fencingToken());
		advanceUntil(() -> !lease.isHeld());
		assertThat(inRequest(() -> this.engine.execute(EXPORT, Lease::isHeld))).isTrue();
	}

	@Test
	void locksAroundRequestsRemainReentrant() throws Exception {
		LockRequest outer = stock().withWaitTime(Duration.ZERO);
		Lock view = this.engine.asLock(LockRequest.of("view"));
		view.lock();
		try (Lease lease = this.engine.acquire(outer)) {
			for (int id = 0; id < 3; id++) {
				LockRequest export = LockRequest.of("export", id).withWaitTime(Duration.ZERO);
				Lease leftOpen = inRequest(() -> this.engine.acquire(export));
				assertThat(inRequest(() -> this.engine.tryAcquire(export))).isEmpty();
				assertThat(inRequest(() -> this.engine.execute(outer, Lease::fencingToken)))
					.isEqualTo(lease.fencingToken());
				assertThat(view.tryLock()).isTrue();
				view.unlock();
				leftOpen.close();
			}
			LockContext.assertHeld("stock");
		}
		view.unlock();
		assertThat(this.engine.held()).isEmpty();
		assertThat(LockContext.leases()).isEmpty();
	}

	@Test
	void innerDispatchDoesNotEndTheRequest() throws Exception {
		inRequest(() -> {
			try (Lease lease = inRequest(() -> this.engine.acquire(EXPORT))) {
				assertThat(this.engine.execute(EXPORT, Lease::fencingToken)).isEqualTo(lease.fencingToken());
			}
			return null;
		});
	}

	@Test
	void boundOwnerKeepsItsLeases() throws Exception {
		LockContext.Scope scope = LockContext.bind(LockOwner.create("import"));
		try (scope; Lease lease = inRequest(() -> this.engine.acquire(EXPORT))) {
			assertThat(LockContext.leases()).containsExactly(lease);
		}
	}

	@Test
	void lockWithoutUnlockIsReportedAndEndsWithItsThread() throws Exception {
		Lock view = this.engine.asLock(EXPORT.withTtl(SHORT_TTL));
		onThread(() -> {
			assertThat(inRequest(() -> view.tryLock()).booleanValue()).isTrue();
			assertThat(inRequest(() -> view.tryLock()).booleanValue()).isFalse();
			assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(view::unlock);
			return null;
		}).get();
		assertThat(warnings()).first().asString().contains("without unlocking 'export:7'");
		advanceUntil(this::storeIsEmpty);
	}

	@Test
	void releaseByAnotherThreadIsReportedOnceForEachName() throws Exception {
		for (int id = 0; id < 3; id++) {
			onThread(this.engine.acquire(LockRequest.of("export", id))::release).get();
			MultiLease both = this.engine.acquireAll(List.of(LockRequest.of("file", id), LockRequest.of("file", "a")));
			onThread(both::release).get();
		}
		assertThat(warnings()).hasSize(2).allMatch((warning) -> warning.contains("LockOwner.create"));
		assertThat(warnings().get(0)).contains("'export:0'", Thread.currentThread().getName());
	}

	@Test
	void remedyExcludesTheThreadAndIsNotReported() throws Exception {
		Lease lease = this.engine.acquire(EXPORT.withOwner(LockOwner.create("task")).asWork());
		assertThat(this.engine.tryAcquire(EXPORT)).isEmpty();
		assertThat(onThread(lease::release).get()).isTrue();
		assertThat(warnings()).isEmpty();
	}

	@Test
	void releaseBeforeTheEndOfTheRequestIsNotReported() throws Exception {
		assertThat(inRequest(() -> onThread(this.engine.acquire(EXPORT)::release).get())).isTrue();
		assertThat(warnings()).isEmpty();
	}

	@Test
	void releaseAfterTransactionIsNotReported() throws Exception {
		Lease lease = this.engine.acquire(EXPORT.asWork());
		Internals.ACCESS.callReturned(lease.owner(), lease);
		assertThat(onThread(lease::release).get()).isTrue();
		assertThat(warnings()).isEmpty();
	}

	@Test
	void asynchronousReleaseOfSeveralSlicesIsNotReported() throws Exception {
		MultiLease leases = this.engine
			.acquireAll(IntStream.range(0, 1500).mapToObj((id) -> LockRequest.of("file", id)).toList());
		this.faults.otherwise((kind) -> Fault.delay(Duration.ofMillis(1)));
		assertThat(onThread(leases.releaseAsync().toCompletableFuture()::get).get(1, TimeUnit.MINUTES)).isTrue();
		assertThat(warnings()).isEmpty();
	}

	private static <T> T inRequest(Callable<T> handler) throws Exception {
		LockContext.Scope scope = Internals.ACCESS.beginRequest();
		try (scope) {
			return handler.call();
		}
	}

	private List<String> warnings() {
		synchronized (this.log) {
			return this.log.list.stream()
				.map(ILoggingEvent::getFormattedMessage)
				.filter((message) -> message.contains("another thread"))
				.toList();
		}
	}

}
