package io.distributedlock.application.sharedpool;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;

import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import org.apache.ibatis.annotations.Update;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;

import org.springframework.cache.CacheManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs more requests than the pool has connections, each with a separate key. A barrier
 * holds them until all connections are in use. No lock command may time out.
 */
@Tag("gate")
class PoolMatrixTests {

	/** The other calls would release their lock before the caller's commit. */
	private static final Set<Call> RELEASED_AFTER_COMPLETION = EnumSet.range(Call.ANNOTATION, Call.INSPECT);

	private static PoolApplication application;

	private static Articles mapper;

	private final CountDownLatch barrier = new CountDownLatch(1);

	private final AtomicInteger arrivals = new AtomicInteger();

	private final AtomicInteger sales = new AtomicInteger();

	private int requests = PoolApplication.CONNECTIONS + 3;

	private Persistence persistence;

	private Transaction transaction;

	@BeforeAll
	static void start() throws Exception {
		application = new PoolApplication();
		SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
		factory.setDataSource(application.jdbc.getDataSource());
		factory.getObject().getConfiguration().addMapper(Articles.class);
		mapper = new SqlSessionTemplate(factory.getObject()).getMapper(Articles.class);
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	static List<Arguments> cells() {
		List<Arguments> cells = new ArrayList<>();
		for (Persistence persistence : Persistence.values()) {
			for (Transaction transaction : Transaction.values()) {
				for (Call call : (transaction == Transaction.CALLER) ? RELEASED_AFTER_COMPLETION
						: EnumSet.allOf(Call.class)) {
					// MySQL's default isolation level rejects a lock after a statement.
					if (transaction != Transaction.CALLER || call != Call.NESTED) {
						cells.add(Arguments.of(persistence, transaction, call));
					}
				}
			}
		}
		return cells;
	}

	@ParameterizedTest
	@CsvSource({ "OPEN_IN_VIEW, METHOD, ANNOTATION", "OPEN_IN_VIEW, NONE, EXTEND", "JPA, CALLER, EXECUTE",
			"JDBC, METHOD, LISTENER", "MYBATIS, CALLER, KEEP_FOR" })
	void commonRequestsDoNotBlockTheStore(Persistence persistence, Transaction transaction, Call call)
			throws Exception {
		noRequestBlocksTheStore(persistence, transaction, call);
	}

	@Test
	@Tag("long")
	void tenTimesAsManyRequestsDoNotBlockTheStore() throws Exception {
		this.requests = 120;
		noRequestBlocksTheStore(Persistence.OPEN_IN_VIEW, Transaction.METHOD, Call.ANNOTATION);
	}

	@ParameterizedTest
	@MethodSource("cells")
	@Tag("long")
	void noRequestBlocksTheStore(Persistence persistence, Transaction transaction, Call call) throws Exception {
		this.persistence = persistence;
		this.transaction = transaction;
		long failed = application.store().failed();
		int sold = application.sold();
		int count = this.requests;
		List<Callable<Object>> callers = IntStream.range(0, count).mapToObj((id) -> Executors.callable(() -> {
			if (persistence == Persistence.OPEN_IN_VIEW) {
				application.openInView(() -> request(call, id));
			}
			else {
				request(call, id);
			}
		})).toList();
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (Future<Object> caller : threads.invokeAll(callers, 1, TimeUnit.MINUTES)) {
				caller.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
		assertThat(application.store().failed() - failed).as("failed commands").isZero();
		assertThat(this.arrivals).hasValueGreaterThanOrEqualTo(count);
		assertThat(application.sold() - sold).isEqualTo(this.sales.get());
		assertThat(application.context.getBean(LockInspector.class).held()).isEmpty();
	}

	private void request(Call call, long id) {
		inTransactionIf(this.transaction == Transaction.CALLER, () -> call(call, () -> {
			inTransactionIf(this.transaction == Transaction.REPOSITORY, () -> sell(id));
			inTransactionIf(this.transaction != Transaction.NONE, () -> {
				sell(id);
				arrive();
			});
		}));
	}

	private void call(Call call, Runnable body) {
		String key = UUID.randomUUID().toString();
		LockRequest request = LockRequest.of(call.name(), key);
		Runnable work = () -> inTransactionIf(this.transaction == Transaction.METHOD, body);
		switch (call) {
			case ANNOTATION -> annotated(key, body);
			case EXECUTE -> execute(request, work);
			case LOCK_ALL -> application.service.lockedTwice(key, work);
			case PERMIT -> execute(request.withPermits(2), work);
			case KEEP_FOR -> execute(request.withKeepFor(Duration.ofSeconds(30)), work);
			case THROWING -> assertThatExceptionOfType(ArithmeticException.class)
				.isThrownBy(() -> application.service.locked(key, () -> {
					work.run();
					throw new ArithmeticException();
				}));
			case AS_LOCK -> {
				Lock lock = application.locks.asLock(request);
				lock.lock();
				work.run();
				lock.unlock();
			}
			case DETACHED -> {
				DetachedLocks detached = application.context.getBean(DetachedLocks.class);
				String token = detached.acquire(request).token();
				work.run();
				assertThat(detached.release(request, token)).isTrue();
			}
			case LISTENER -> inListener(() -> annotated(key, body));
			case LISTENER_WITH_LOCK_ALL -> inListener(() -> application.service.lockedTwice(key, work));
			case CACHE -> load(key, work);
			default -> withLease(call, request, work);
		}
	}

	// On Spring Boot 3, a Redis cache loads only one value at a time.
	private void load(String key, Runnable work) {
		application.context.getBean(CacheManager.class).getCache(key).get(key, () -> {
			assertThat(LockContext.leases()).hasSize(1);
			work.run();
			return key;
		});
	}

	private void withLease(Call call, LockRequest request, Runnable work) {
		try (Lease lease = application.locks.acquire(request)) {
			work.run();
			switch (call) {
				case NESTED -> execute(LockRequest.of("nested", UUID.randomUUID()), work);
				case EXTEND -> lease.extend(Duration.ofMinutes(1));
				case INSPECT ->
					assertThat(application.context.getBean(LockInspector.class).find(lease.key(), null)).isPresent();
				default -> lease.assertHeld();
			}
		}
	}

	private void inListener(Runnable listener) {
		inTransactionIf(true, () -> {
			arrive();
			PoolApplication.afterCommit(listener);
		});
	}

	private void execute(LockRequest request, Runnable work) {
		application.locks.executeWithoutResult(request, (lease) -> work.run());
	}

	private void annotated(String key, Runnable body) {
		if (this.transaction != Transaction.METHOD) {
			application.service.locked(key, body);
		}
		else if (usesJpa()) {
			application.service.lockedWithJpa(key, body);
		}
		else {
			application.service.lockedWithJdbc(key, body);
		}
	}

	private boolean usesJpa() {
		return this.persistence == Persistence.OPEN_IN_VIEW || this.persistence == Persistence.JPA;
	}

	private void inTransactionIf(boolean condition, Runnable work) {
		if (condition) {
			application.transactions(usesJpa()).executeWithoutResult((status) -> work.run());
		}
		else {
			work.run();
		}
	}

	private void sell(long id) {
		if (usesJpa()) {
			int amount = TransactionSynchronizationManager.isActualTransactionActive() ? 1 : 0;
			application.entities.find(Article.class, id).sold += amount;
			this.sales.addAndGet(amount);
		}
		else {
			this.sales.addAndGet((this.persistence == Persistence.MYBATIS) ? mapper.sell(id)
					: application.jdbc.update("UPDATE pool_article SET sold = sold + 1 WHERE id = ?", id));
		}
	}

	private void arrive() {
		if (this.arrivals.incrementAndGet() == PoolApplication.CONNECTIONS) {
			this.barrier.countDown();
		}
		assertThat(ThrowingSupplier.of(() -> this.barrier.await(20, TimeUnit.SECONDS)).get()).as("barrier").isTrue();
	}

	interface Articles {

		@Update("UPDATE pool_article SET sold = sold + 1 WHERE id = #{id}")
		int sell(long id);

	}

	enum Persistence {

		OPEN_IN_VIEW, JPA, JDBC, MYBATIS

	}

	enum Transaction {

		METHOD, CALLER, REPOSITORY, NONE

	}

	enum Call {

		ANNOTATION, EXECUTE, LOCK_ALL, PERMIT, KEEP_FOR, THROWING, CLOSE, AS_LOCK, NESTED, EXTEND, INSPECT, DETACHED,
		LISTENER, LISTENER_WITH_LOCK_ALL, CACHE

	}

}
